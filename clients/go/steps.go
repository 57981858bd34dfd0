package raftogram

import (
	"encoding/json"
	"slices"
	"sync"
)

const failedStepsMax = 100

// steps numbers the replies to a message, which gives them their ids. A call that repeats a failed one keeps its
// number, because that one may be stored.
type steps struct {
	replaces bool // a call may undo earlier ones, so only the last can be repeated

	mu     sync.Mutex
	count  uint64
	failed []failedStep
}

type failedStep struct {
	content string
	number  uint64
}

func takeStep[T any](s *steps, content any, call func(number uint64) (T, error)) (T, error) {
	number := s.begin(content)
	result, err := call(number)
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.replaces || number == s.count {
			s.failed = append(s.failed, failedStep{fingerprint(content), number})
			s.failed = s.failed[max(0, len(s.failed)-failedStepsMax):]
		}
	}
	return result, err
}

func (s *steps) begin(content any) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.failed) > 0 {
		text := fingerprint(content)
		if at := slices.IndexFunc(s.failed, func(each failedStep) bool { return each.content == text }); at >= 0 {
			number := s.failed[at].number
			s.failed = slices.Delete(s.failed, at, at+1)
			return number
		}
	}
	if s.replaces {
		s.failed = nil
	}
	s.count++
	return s.count
}

func fingerprint(content any) string {
	text, _ := json.Marshal(content) // It has only strings, bytes, integers and booleans.
	return string(text)
}

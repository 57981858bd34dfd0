package raftogram

import (
	"errors"
	"testing"
)

func TestOnlyTheLastUpdateCanBeRepeated(t *testing.T) {
	succeed := func(number uint64) (uint64, error) { return number, nil }
	for replaces, want := range map[bool]uint64{false: 1, true: 3} {
		s := &steps{replaces: replaces}
		_, _ = takeStep(s, "a", func(uint64) (uint64, error) {
			_, _ = takeStep(s, "b", succeed)
			return 0, errors.New("timed out")
		})
		if got, _ := takeStep(s, "a", succeed); got != want {
			t.Errorf("with replaces %v, the number is %d instead of %d", replaces, got, want)
		}
	}
}

func TestRepliesThatFailedOneAfterTheOtherKeepTheirNumbers(t *testing.T) {
	s := &steps{}
	for _, text := range []string{"a", "b"} {
		_, _ = takeStep(s, text, func(uint64) (uint64, error) { return 0, errors.New("timed out") })
	}
	for i, text := range []string{"a", "b", "a"} {
		if got := s.begin(text); got != uint64(i+1) {
			t.Errorf("call %d has the number %d", i+1, got)
		}
	}
}

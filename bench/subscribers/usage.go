package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

func readNumber(path string, field int) int {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0 // the thread has ended
	}
	return must(strconv.Atoi(strings.Fields(string(text))[field]))
}

func usedCPU(processes []int) (total time.Duration) {
	for _, process := range processes {
		for _, path := range must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", process))) {
			total += time.Duration(readNumber(path, 0))
		}
	}
	return total
}

// settledCPU waits until the processes take less than a twentieth of a core, and returns their CPU time.
func settledCPU(processes []int) time.Duration {
	const interval = 50 * time.Millisecond
	for before := usedCPU(processes); ; {
		time.Sleep(interval)
		after := usedCPU(processes)
		if after-before < interval/20 {
			return after
		}
		before = after
	}
}

func residentKiB(processes []int) (total int) {
	for _, process := range processes {
		total += readNumber(fmt.Sprintf("/proc/%d/statm", process), 1) * os.Getpagesize() / 1024
	}
	return total
}

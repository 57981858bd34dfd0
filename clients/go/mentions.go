package raftogram

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

// signs are the ranges outside ASCII that the server does not count as letters or digits.
var signs = [][2]rune{
	{0x80, 0xbf}, {0xd7, 0xd7}, {0xf7, 0xf7}, {0x2000, 0x206f}, {0x20a0, 0x2bff}, {0x3000, 0x3004}, {0x3008, 0x3020},
	{0xff01, 0xff0f}, {0xff1a, 0xff20}, {0xff3b, 0xff40}, {0xff5b, 0xff65}, {0xfe10, 0xfe6f}, {0xfff0, 0xffff},
	{0x1f000, 0x1faff},
}

// mentions reports whether the text has @name, by the server's rule for unread counts.
func mentions(text []byte, name string) bool {
	text, wanted := lowerASCII(text), lowerASCII([]byte("@"+name))
	for at := 0; ; at++ {
		found := bytes.Index(text[at:], wanted)
		if found < 0 {
			return false
		}
		at += found
		before, _ := utf8.DecodeLastRune(text[:at])
		// A hyphen inside a word does not end a name.
		after, _ := utf8.DecodeRune(bytes.TrimPrefix(text[at+len(wanted):], []byte("-")))
		if before != '/' && !isNameCharacter(before) && !isNameCharacter(after) {
			return true
		}
	}
}

// isNameCharacter is false for utf8.RuneError, which stands for the ends of the text.
func isNameCharacter(r rune) bool {
	if r < utf8.RuneSelf {
		return 'a' <= r && r <= 'z' || '0' <= r && r <= '9' || r == '_'
	}
	return !slices.ContainsFunc(signs, func(span [2]rune) bool { return span[0] <= r && r <= span[1] })
}

func lowerASCII(text []byte) []byte {
	lower := bytes.Clone(text)
	for i, b := range lower {
		if 'A' <= b && b <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return lower
}

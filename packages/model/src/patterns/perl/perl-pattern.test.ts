import { expect, test } from 'vitest'
import { compilePerlPattern } from './perl-pattern.ts'

test.each([
  ['[]a]', ']', 'b'],
  ['[a]', 'a', ']A'],
  ['(?i)[a]', 'A', '!'],
  ['[a-]', '-', 'b'],
  ['[a-a]', 'a', '-'],
  ['[\\d-z]', '-', 'a'],
  ['[\\h-z]', '-', 'a'],
  ['[a-\\d]', '-', 'b'],
  ['[\\b]', '\b', 'b'],
  ['[[:digit:]]', '5', 'd'],
  ['[[:^digit:]]', 'd', '5'],
  ['[za]', 'a', 'm'],
  ['[a-zc]', 'x', '1'],
  ['[a-mk-z]', 'x', '1'],
  ['[^a-zc]', '1', 'x'],
  ['\\x41', 'A', 'x41'],
  ['\\x', '\0', 'x'],
  ['\\x{10ffff}', '\u{10ffff}', 'a'],
  ['\\011', '\t', '011'],
  ['\\t', '\t', 't'],
  ['(?i)\\x41', 'a', 'b'],
  ['^😀a$', '😀a', '😀'],
  ['\uffffa', '\uffffa', '\uffff'],
  ['^\\Qa.\\E+$', 'a..', 'ab'],
  ['a\\Q\\Eb', 'ab', 'a'],
  ['a(?#note)b', 'ab', 'a'],
  ['(?x) ^ a + $ # note', 'aa', 'a a'],
  ['(?i)a b', 'A B', 'ab'],
  ['(?x)(?-i) a', 'a', 'A'],
  ['(?s)a.b', 'a\nb', 'ab'],
  ['a.b', 'axb', 'a\nb'],
  ['(?i:a)b', 'Ab', 'AB'],
  ['^b', 'b', 'a\nb'],
  ['a$', 'a\n', 'a\nb'],
  ['a\\Z', 'a', 'ab'],
  ['(?m)^b', 'a\nb', 'ab'],
  ['(?m)^a', 'a', 'ba'],
  ['(?m)\n^', '\na', 'a\n'],
  ['(?m)a$', 'a\nb', 'ab'],
  ['(?m)b$', 'b', 'ba'],
  ['^a{2}$', 'aa', 'aaa'],
  ['^a{2,}$', 'aaaa', 'a'],
  ['^a{2}+$', 'aa', 'a'],
  ['^(?:a*|b)$', 'aa', 'ba'],
  ['(?<=ab)c', 'abc', 'bac'],
  ['a\\B', 'ab', 'a b'],
])('%j matches %j but not %j, as in PCRE', (pattern, matching, other) => {
  const compiled = compilePerlPattern(pattern)

  expect(compiled.ok && compiled.value(matching)).toBe(true)
  expect(compiled.ok && compiled.value(other)).toBe(false)
})

test.each([
  ['[a', 'missing closing bracket'],
  ['[a-', 'missing closing bracket'],
  ['[[:vowel:]]', 'unknown POSIX class'],
  ['a\\', 'a backslash at the end'],
  ['\\x{110000}', 'malformed hexadecimal escape'],
  ['+a', 'nothing to repeat'],
  ['?a', 'nothing to repeat'],
  ['^*', 'nothing to repeat'],
  ['(*FAIL)', 'group is not supported'],
  ['(?#note', 'missing )'],
])('%j is refused with the reason %j', (pattern, reason) => {
  expect(compilePerlPattern(pattern)).toEqual({ ok: false, error: expect.stringContaining(reason) })
})

test('the limit of 100 groups applies to their depth, not to their number', () => {
  const nested = (depth: number) => `${'('.repeat(depth)}a${')'.repeat(depth)}`

  expect(compilePerlPattern(nested(100).repeat(2)).ok).toBe(true)
  expect(compilePerlPattern(nested(101)).ok).toBe(false)
})

test.each(['{99999}', '{0,99999}'])('repeating an empty group with %s does not expand it', (count) => {
  expect(compilePerlPattern(`((?:)${count})${count}`).ok).toBe(true)
})

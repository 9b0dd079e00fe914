import { expect, test } from 'vitest'
import { readShellVariables } from './shell-variables.ts'

function read(text: string): Record<string, string | undefined> {
  return Object.fromEntries(readShellVariables(text, { HOSTNAME: 'hare' }).values)
}

test('quotes, escapes, comments, continued lines and variables work as in a shell', () => {
  const text = `#!/bin/sh # it's ours\r
export A=rabbit@$HOSTNAME # comment\r
B="-x \\"$A\\" \\
y"'$A'\\ z; C=\${UNSET:-5}#6
ulimit -n 4096
D = spaced`
  expect(read(text)).toEqual({ A: 'rabbit@hare', B: '-x "rabbit@hare" y$A z', C: '5#6', D: 'spaced' })
})

test('a value that needs a shell is unknown, and so is every value made from it', () => {
  const text = 'A=r@$(hostname -f)\nB="`id`"\nC=$A\nif [ -f x ]; then\nD=1\nfi\n[ -f x ] && E=1\nF=1'
  expect(read(text)).toStrictEqual({ A: undefined, B: undefined, C: undefined, D: undefined, E: undefined, F: '1' })
  expect(read(`A=xx\n${'A=$A$A\n'.repeat(64)}`)).toStrictEqual({ A: undefined })
})

test('lines that read another file or leave a quote open are reported', () => {
  expect(readShellVariables('A=1\n. /etc/more\nB="open\n', {}).unreadableLines).toEqual([2, 3])
})

test('`.` and `source` read a file only as the name of a command', () => {
  const isReported = (line: string): boolean => readShellVariables(line, {}).unreadableLines.length > 0
  expect(['cd .', 'echo the source of it', 'true && find . -name x'].filter(isReported)).toEqual([])
  const reading = ['[ -f x ] && . x', 'if true; then source x; fi', 'A=1 . x', 'case a in a) . x;; esac', '{ . x; }']
  expect(reading.filter(isReported)).toEqual(reading)
})

test('the output of hostname is known, unless it needs a lookup', () => {
  const { values } = readShellVariables('A="r@$(hostname -s)"\nB=r@`hostname`\nC=$(hostname -f)', {}, 'mq.example.org')
  expect([...values.values()]).toEqual(['r@mq', 'r@mq.example.org', undefined])
})

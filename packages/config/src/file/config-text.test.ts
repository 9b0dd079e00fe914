import { expect, test } from 'vitest'
import { parseConfigText } from './config-text.ts'

test('keys, comments, quotes and blank lines', () => {
  const { statements, problems } = parseConfigText(
    [
      '# RabbitMQ style',
      '',
      'heartbeat = 60 # seconds',
      '  listeners.tcp.default=5672',
      `default_pass = 'a # "b" \\'c\\''  # kept`,
      'cluster_name = "two words"',
      'empty =',
    ].join('\r\n'),
  )
  expect(problems).toEqual([])
  expect(statements).toEqual([
    { key: 'heartbeat', value: '60', line: 3 },
    { key: 'listeners.tcp.default', value: '5672', line: 4 },
    { key: 'default_pass', value: `a # "b" 'c'`, line: 5 },
    { key: 'cluster_name', value: 'two words', line: 6 },
    { key: 'empty', value: '', line: 7 },
  ])
})

test('values that RabbitMQ has in quotes, over lines, and behind tabs', () => {
  const { statements, problems } = parseConfigText(
    "default_pass = 'C:\\'\n\tcluster_name\t=\tx\t# y\nmotd = '''\n  one\ntwo # 2\n'''\nheartbeat = 5",
  )
  expect(problems).toEqual([])
  expect(statements).toEqual([
    { key: 'default_pass', value: 'C:\\', line: 1 },
    { key: 'cluster_name', value: 'x', line: 2 },
    { key: 'motd', value: '  one\ntwo # 2', line: 3, lastLine: 6 },
    { key: 'heartbeat', value: '5', line: 7 },
  ])
})

test('other files are included', () => {
  expect(parseConfigText('include conf.d/*.conf # all\ninclude = 1').statements).toEqual([
    { include: 'conf.d/*.conf', line: 1 },
    { key: 'include', value: '1', line: 2 },
  ])
})

test('what cannot be read is told with its line', () => {
  const { problems } = parseConfigText(`heartbeat 60\n[section]\nname = 'open\nother = 'x' y\nbad key = 1`)
  expect(problems.map((problem) => problem.line)).toEqual([1, 2, 3, 4, 5])
  expect(problems[0]?.text).toContain('no "="')
  expect(problems[2]?.text).toContain('not closed')
  expect(problems[3]?.text).toContain('after the closing quote')
})

import { fail, ok } from '@warren/kernel'
import type { Json } from '@warren/rpc/client'
import { expect, test } from 'vitest'
import { captureRun } from '../../test-support/captured-run.ts'
import { heading } from './heading.ts'
import { FORMATTERS, listWriter } from './list-writer.ts'
import { terminalSafe } from './terminal-safe.ts'

const HOSTILE = 'a\u001b[2J\u009b2J\u0007\r\u007fz'
const CONTROL = /[^\P{Cc}\t\n]/u
const COOKIE = ['--erlang-cookie', 'secret']

function run(argv: readonly string[], row: Json, value?: Json) {
  return captureRun({
    argv: [...COOKIE, ...argv],
    executeControl: async ({ onRow }) => {
      onRow(row)
      return ok(value)
    },
  })
}

test.each(FORMATTERS)('the %s formatter escapes control characters in names and arguments', async (formatter) => {
  const row = { name: HOSTILE, arguments: [[HOSTILE, 'longstr', HOSTILE]] }
  const { out } = await run(['list_queues', 'name', 'arguments', '--formatter', formatter], row)
  expect(out).toContain('2J')
  expect(out).not.toMatch(CONTROL)
  if (formatter === 'json') expect(JSON.parse(out)).toEqual([row])
})

test('log lines, warnings, banners and errors are escaped', async () => {
  const runs = [
    await run(['log_tail'], { line: HOSTILE }),
    await run(['purge_queue', HOSTILE], null, { warnings: [HOSTILE] }),
    await run([HOSTILE], null),
    await captureRun({
      argv: [...COOKIE, 'purge_queue', 'q'],
      executeControl: async () => fail({ kind: 'commandFailed', exitCode: 69, text: HOSTILE }),
    }),
  ]
  for (const { out, err } of runs) {
    expect(out + err).toContain('a\\033[2J\\u009b2J\\007\\015\\u007fz')
    expect(out + err).not.toMatch(CONTROL)
  }
})

test('a terminal gets bold headings and no other escape sequence', () => {
  let text = ''
  const write = (part: string): void => {
    text += part
  }
  const output = terminalSafe({ write, writeError: write, style: { isTerminal: true } })
  output.write(`${heading('Usage', output.style)}\n\u001b[1mopen\n\u001b[1m\u001b[2J\u001b[0m`)
  expect(text).toBe('\u001b[1mUsage\u001b[0m\n\\033[1mopen\n\\033[1m\\033[2J\\033[0m')
})

test.each(FORMATTERS)('the %s formatter handles 500,000 rows', { timeout: 120_000 }, (formatter) => {
  let hasLastRow = false
  const writer = listWriter(formatter, { columns: ['name'], kinds: {}, hasHeader: true }, (text) => {
    hasLastRow ||= text.includes('q499999')
  })
  for (let number = 0; number < 500_000; number += 1) writer.row({ name: `q${number}` })
  writer.end()
  expect(hasLastRow).toBe(true)
})

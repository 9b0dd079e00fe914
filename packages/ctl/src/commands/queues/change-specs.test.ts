import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { captureRun } from '../../../test-support/captured-run.ts'

async function commandSentFor(line: string): Promise<string | undefined> {
  let sent: string | undefined
  await captureRun({
    argv: [...line.split(' '), '--erlang-cookie', 'secret'],
    executeControl: async ({ request }) => {
      sent = request.command
      return ok(undefined)
    },
  })
  return sent
}

test('a dry run is sent under its own name', async () => {
  expect(await commandSentFor('change_queue q --name r')).toBe('change_queue')
  expect(await commandSentFor('change_queue q --name r --dry-run')).toBe('checked:change_queue')
})

test.each([
  ['unspread_queue', 'join_queue', ' q'],
  ['end_retry_delays', 'end_pauses', ' q'],
  ['list_unacked', 'holders', ' q'],
  ['list_findings', 'attention', ''],
])('%s and its alias %s send the same name', async (name, alias, rest) => {
  expect([await commandSentFor(name + rest), await commandSentFor(alias + rest)]).toEqual([alias, alias])
})

const FINDING = { severity: 'warning', type: 'redelivery_loop', code: 'in_circles' }
const WITH_FACTS = { ...FINDING, facts: { in_sync: 1, in_step: 1, way_out: 'start a', holders: [{ held_ms: 5 }] } }

test.each([
  ['list_findings', FINDING, 'severity\ttype\tobject\tsince\tfacts\nwarning\tredelivery_loop\t'],
  ['diagnosis q', FINDING, 'severity\ttype\tsince\tfacts\nwarning\tredelivery_loop\t'],
  ['diagnosis q code', FINDING, 'code\nin_circles\n'],
  ['diagnosis q --formatter csv', FINDING, '"severity","code","since","facts","type"\n"warning","in_circles"'],
  ['diagnosis q --formatter json_stream', FINDING, '"code":"in_circles"'],
  ['diagnosis q type', { code: 'in_circles' }, 'type\nin_circles\n'],
  ['diagnosis q facts', WITH_FACTS, '{"in_sync":1,"advice":"start a","unacked_by_consumer":[{"unacked_ms":5}]}'],
  ['list_findings facts', { facts: { mirrors_in_step: 1 } }, '{"mirrors_in_sync":1}'],
  ['diagnosis q facts --formatter json', WITH_FACTS, JSON.stringify(WITH_FACTS.facts)],
  ['list_unacked q', { held_ms: 5 }, 'messages\tunacked_ms\n\t\t\t\t5\n'],
  ['list_unacked q held_ms', { held_ms: 5 }, 'held_ms\n5\n'],
  ['list_unacked q --formatter csv', { held_ms: 5 }, '"messages","held_ms","unacked_ms"\n'],
  ['list_dropped', { kept_in: 'amq.dropped.q' }, 'message_bytes\tinternal_queue\n\t\t\tamq.dropped.q\n'],
  ['list_dropped --formatter json', { kept_in: 'amq.dropped.q' }, '"kept_in":"amq.dropped.q"'],
])(
  '%s on a terminal prints standard names in a table, and the released ones in other formats: %j',
  async (line, row, text) => {
    expect(await printed(line, row, true)).toContain(text)
  },
)

test.each([
  ['list_findings', FINDING, 'severity\tcode\tobject\tsince\tfacts\nwarning\tin_circles\t\t\t\n'],
  ['diagnosis q facts', WITH_FACTS, `facts\n${JSON.stringify(WITH_FACTS.facts)}\n`],
  ['diagnosis q type', FINDING, 'type\nredelivery_loop\n'],
  ['list_dropped', { kept_in: 'amq.dropped.q' }, 'queue\tmessages\tmessage_bytes\tkept_in\n\t\t\tamq.dropped.q\n'],
])('%s prints the released table to a pipe', async (line, row, text) => {
  expect(await printed(line, row, false)).toBe(text)
})

async function printed(line: string, row, isTerminal: boolean): Promise<string> {
  const { out } = await captureRun(
    {
      argv: [...line.split(' '), '-q', '--erlang-cookie', 'secret'],
      executeControl: async ({ onRow }) => {
        onRow(row)
        return ok(undefined)
      },
    },
    { isTerminal },
  )
  return out
}

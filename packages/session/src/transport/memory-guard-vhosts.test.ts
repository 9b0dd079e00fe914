import { SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { ScriptedNode } from '../../test-support/scripted-node.ts'
import { MemoryGuard } from './memory-guard.ts'
import { OutboxPool } from './outbox-pool.ts'
import { Reading } from './reading.ts'

const MIB = 1024 ** 2

function start() {
  const node = new ScriptedNode()
  const { memory, context } = node
  for (const use of ['input', 'output']) memory.setLimit(use, 10 * MIB)
  const pool = new OutboxPool({}, context.account)
  const guard = new MemoryGuard({ ...context, pool, log: SILENT_LOG, messageBytesMax: 100 * MIB })
  const connect = (vhost: string, more: object) => {
    const account = memory.open()
    account.enter(vhost)
    const reading = new Reading({ pauseReading() {}, resumeReading() {} })
    const connection = { account, reading, sink: { output: {} }, destroy: () => node.effects.push(vhost), ...more }
    guard.add(connection)
    return connection
  }
  const publishPart = (isBlocked: boolean) => {
    const connection = connect('/', { session: { isBlocked } })
    connection.account.lease('input').resize(10 * MIB)
    guard.inputHandled(connection)
    return connection
  }
  return { node, pool, connect, publishPart }
}

test("a vhost's lasting alarm closes the stalled clients of other vhosts only once their memory is needed (GUARD-4)", () => {
  const { node, pool, connect } = start()
  const output = node.memory.open().lease('output')
  output.resize(9 * MIB)
  for (const vhost of ['unaffected', 'alarmed'])
    connect(vhost, { sink: { output: { unsentBytes: MIB, stalledMs: () => 60_000 } } })
  node.memory.setVhostsUnderPressure(new Set(['alarmed']))

  expect(node.run(4_500)).toEqual([])
  expect(node.run(500)).toEqual(['alarmed'])

  output.resize(20 * MIB)
  expect(node.run(500)).toEqual([])
  pool.isMemoryNeeded = true
  expect(node.run(500)).toEqual(['unaffected'])
})

test.each([
  ['its vhost', false],
  ['the node', true],
])('a publisher that an alarm of %s blocks keeps the turn from the next one: %s (GUARD-6)', (_, isNodeAlarm) => {
  const { node, publishPart } = start()
  node.context.alarms.set('disk', isNodeAlarm)

  publishPart(true)

  expect(publishPart(false).reading.isPaused).toBe(isNodeAlarm)
})

test("a blocked publisher does not end another one's turn (GUARD-2)", () => {
  const { node, publishPart } = start()
  const [, , waiting] = [true, false, false].map(publishPart)

  node.run(500)

  expect(waiting.reading.isPaused).toBe(true)
})

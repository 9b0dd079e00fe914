import { ok } from '@warren/kernel'
import { declareDroppedQueue, SCHEDULE_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import {
  definedNode,
  delayedExchange,
  exchange,
  failure,
  namesOf,
  queue,
  recordOf,
  succeeded,
} from '../../test-support/defined-node.ts'
import { ScriptedQueue, stopClocks } from '../../test-support/scripted-messages.ts'
import { runAction, runOnQueue } from '../registry/run-action.ts'
import { browseScheduled, listDropped, restoreDropped } from './waiting-messages.ts'

function setUp(messages = [{}]) {
  const retaining = ['b', 'c', 'a']
  const place = definedNode({
    queues: [...retaining, 'plain'].map((name) => queue(name)),
    exchanges: [delayedExchange('later')],
  })
  for (const name of retaining) succeeded(place.app.do(declareDroppedQueue(recordOf(place, name))))
  stopClocks()
  return { place, source: new ScriptedQueue(place.app, messages) }
}

test('dropped messages are listed by queue name, without figures if the leader has none', async () => {
  const { place } = setUp()
  place.app.statistics.set(recordOf(place, 'amq.dropped.a').uid, {
    messagesReady: 2,
    messagesUnacknowledged: 1,
    messageBytesReady: 20,
    messageBytesUnacknowledged: 10,
  })

  const { rows } = succeeded(await runAction(place, listDropped, { vhosts: ['/'] }))

  expect(rows).toMatchObject([
    { queue: 'a', messages: 3, message_bytes: 30 },
    { queue: 'b', messages: null, message_bytes: null },
    { queue: 'c' },
  ])
})

test.each([
  ['a', ok({ targets: [{ queue: 'a', messages: 1 }] })],
  ['plain', failure('missing')],
])('dropped messages are restored to queue %s if it has retained any', async (name, outcome) => {
  const { place } = setUp()

  expect(
    await runOnQueue(place, restoreDropped, recordOf(place, name), { select: { kind: 'all' }, isDryRun: true }),
  ).toMatchObject(outcome)
})

test.each([
  ['q', ['', 'q']],
  ['amq.delayed.later', ['later']],
  [SCHEDULE_QUEUE, ['']],
])('restoring the dropped messages of %s needs permissions on %j', (name, resources) => {
  expect(namesOf(restoreDropped.permission.resources({}, undefined, { name }))).toEqual(resources)
})

test('the waiting messages of a delayed exchange are shown as scheduled, with their due time', async () => {
  const { place } = setUp([{ expiresMs: 7000 }, { state: 'unacked' }])
  const record = succeeded(browseScheduled.queueOf(place.app.metadata, delayedExchange('later')))

  const page = succeeded(await runOnQueue(place, browseScheduled, record, { isBackwards: false, isBase64: false }))

  expect(page.items).toMatchObject([
    { state: 'scheduled', due: 7000 },
    { state: 'unacked', due: null },
  ])
})

test('an ordinary exchange has no scheduled messages', () => {
  expect(browseScheduled.queueOf(definedNode().app.metadata, exchange('amq.direct'))).toEqual(failure('invalid'))
})

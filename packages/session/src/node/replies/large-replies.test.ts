import { plainToTable } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../../amqp/test-support/broker-cluster.ts'
import { consumeOf, queueDeclare } from '../../../../amqp/test-support/test-client.ts'
import { LargeReplies } from './large-replies.ts'

const MIB = 1024 ** 2
const REPLY_TO = 'amq.rabbitmq.reply-to'
/** The period is a prime, so that a piece at a wrong offset differs. */
const bodyOf = (bytes: number) => Buffer.alloc(bytes, 'abcdefghijklmnopqrstuvw')

/** A server on node b. `ask` connects a requester to node a. */
async function startServer() {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const server = await cluster.open('b')
  await server.channel()
  await server.call(1, queueDeclare('rpc'))
  await server.call(1, consumeOf('rpc', 's', { noAck: true }))

  const ask = async () => {
    const requester = await cluster.open('a')
    await requester.channel()
    await requester.call(1, consumeOf(REPLY_TO, 'r', { noAck: true }))
    requester.publish(1, 'rpc', 'question', { properties: { replyTo: REPLY_TO } })
    return { requester, replyTo: (await server.next()).properties.replyTo }
  }
  return { cluster, server, ask }
}

test('large and small replies reach a requester on another node whole and in order (REPLY-1)', async () => {
  const { cluster, server, ask } = await startServer()
  const { requester, replyTo } = await ask()
  const bodies = [2 * MIB + 1, 5, MIB + 1].map(bodyOf)

  for (const body of bodies) server.publish(1, replyTo, body)
  expect(cluster.node('b').broker.memory.shares.transit.bytes, 'REPLY-3').toBeGreaterThan(2 * MIB)
  await cluster.pass(1_000)

  const received = (await requester.all()).map(({ body }, at) => Buffer.from(body).equals(bodies[at]))
  expect(received).toEqual([true, true, true])
  expect(cluster.node('b').broker.memory.shares.transit.bytes).toBe(0)
  expect(server.transport.isPaused).toBe(false)
})

test('a large reply to several requesters is held once (REPLY-4)', async () => {
  const { cluster, server, ask } = await startServer()
  const asked = [await ask(), await ask(), await ask()]
  const [first, ...others] = asked.map(({ replyTo }) => replyTo)
  const { transit } = cluster.node('b').broker.memory.shares
  const send = vi.spyOn(LargeReplies.prototype, 'send')
  const body = bodyOf(2 * MIB)

  server.publish(1, first, body, { properties: { headers: plainToTable({ CC: others }) } })
  const copies = new Set(send.mock.calls.map(([, , content]) => content))
  send.mockRestore()
  expect([copies.size, Math.round(transit.bytes / MIB)]).toEqual([1, 2])

  await cluster.pass(1_000)
  for (const { requester } of asked) expect(body.equals((await requester.next()).body)).toBe(true)
  expect(transit.bytes).toBe(0)
})

/** Node b sends to the requesters on node a. `step` delivers or fails the oldest request. */
function start() {
  const events: string[] = []
  const requests = []
  const requesters = new Set(['x', 'y'])
  let handler: (...request: unknown[]) => void
  const receiver = new LargeReplies({
    metadata: { handle: (_, handle) => (handler = handle) },
    sinkOf: (name) => (requesters.has(name) ? (_, __, end) => events.push(`${name} has ${end}`) : undefined),
  })
  const sender = new LargeReplies({
    metadata: { handle() {}, request: (_node, _type, payload, done) => requests.push({ payload, done }) },
    dropped: (isRefused) => events.push(isRefused ? 'requester gone' : 'node unreachable'),
  })
  const step = (error?: object) => {
    const { payload, done } = requests.shift()
    if (error !== undefined) done({ ok: false, error })
    else handler('b', payload, (answer) => done(answer.ok ? answer : { ok: false, error: { kind: 'refused' } }))
  }
  const finish = () => {
    while (requests.length > 0) step()
  }
  const [gate] = ['x', 'y'].map((name) => sender.send('a', name, bodyOf(MIB)))
  return { events, requests, requesters, receiver, sender, gate, step, finish }
}

test('one piece is in flight, and the gate opens after the last (REPLY-3)', () => {
  const { events, requests, gate, finish } = start()
  expect([requests.length, gate.isShut]).toEqual([1, true])

  finish()

  expect(events).toEqual([`x has ${MIB}`, `y has ${MIB}`])
  expect(gate.isShut).toBe(false)
})

test('a requester that leaves loses only its own reply (REPLY-2)', () => {
  const { events, requesters, receiver, step, finish } = start()
  step()

  requesters.delete('x')
  receiver.forget('x')
  finish()

  expect(events).toEqual(['requester gone', `y has ${MIB}`])
})

test('an unreachable node loses the waiting replies, and a later one arrives whole (REPLY-2)', () => {
  const { events, sender, gate, step, finish } = start()
  step()

  step({ kind: 'timeout' })
  expect(gate.isShut).toBe(false)

  sender.send('a', 'x', bodyOf(MIB + 1))
  finish()
  expect(events).toEqual(['node unreachable', 'node unreachable', `x has ${MIB + 1}`])
})

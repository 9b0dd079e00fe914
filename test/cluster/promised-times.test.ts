// After a queue's leader is killed, messages and unused queues still expire, and pending dead letters arrive. One kill
// serves all tests: node 3 leads every queue. The exact deadlines are tested on virtual time, in `broker`'s
// queue-arguments.test.ts and mirroring.test.ts.

import { open } from '@warren/testkit/clients'
import { type LocalNode, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import type { ConfirmChannel } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const TTL_MS = 10_000
const EXPIRES_MS = 6_000
const DYING_MS = 300
const DYING = 3_000
const WAIT_MS = 90_000
/** `ha.` is mirrored. */
const KINDS = ['alone', 'ha']
const DEAD_LETTERING = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'letters' }

let cluster: ProcessCluster
/** By their text, when the first one came. */
const deadLetters = new Map<string, number>()
let publishedMs = 0
let killedMs = 0
let startedMs = 0

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
  const [first, leader] = [cluster.node(1), cluster.node(3)]
  await first.mustCtl('set_policy', 'ha', '^ha\\.', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
  const atFirst = await (await open(first.uri)).createConfirmChannel()
  await atFirst.assertQueue('letters')
  await atFirst.consume('letters', (deadLetter) => took(deadLetter?.content.toString() ?? 'cancelled'), { noAck: true })
  const atLeader = await (await open(leader.uri)).createConfirmChannel()
  for (const kind of KINDS) {
    await atLeader.assertQueue(`${kind}.waiting`, { arguments: DEAD_LETTERING })
    await atLeader.assertQueue(`${kind}.dying`, { arguments: { ...DEAD_LETTERING, 'x-message-ttl': DYING_MS } })
  }
  publishedMs = performance.now()
  for (const kind of KINDS) await publish(atFirst, `${kind}.waiting`, [`${kind} waits`], String(TTL_MS))
  await until('half of the time is over', () => performance.now() > publishedMs + TTL_MS / 2, TTL_MS)
  for (const kind of KINDS) await publish(atFirst, `${kind}.dying`, dyingOf(kind))
  for (const kind of KINDS) {
    await atLeader.assertQueue(`${kind}.unused`, { arguments: { 'x-expires': EXPIRES_MS } })
    await atLeader.consume(`${kind}.unused`, () => {}) // The queue cannot expire before the kill, however late that is.
  }
  await until('the first letters have come', () => KINDS.every((kind) => deadLetters.has(`${kind} 0`)))
  killedMs = performance.now()
  await leader.kill()
  startedMs = performance.now()
  leader.start()
  await leader.ready()
}, 180_000)
afterAll(() => cluster?.close())

function took(text: string): void {
  if (!deadLetters.has(text)) deadLetters.set(text, performance.now())
}

function dyingOf(kind: string): readonly string[] {
  return Array.from({ length: DYING }, (_, number) => `${kind} ${number}`)
}

/** Until all are confirmed. */
async function publish(
  channel: ConfirmChannel,
  queue: string,
  texts: readonly string[],
  expiration?: string,
): Promise<void> {
  const options = { persistent: true, ...(expiration === undefined ? {} : { expiration }) }
  for (const text of texts) channel.sendToQueue(queue, Buffer.from(text), options)
  await channel.waitForConfirms()
}

async function isListed(via: LocalNode, queue: string): Promise<boolean> {
  const listed = await via.list('list_queues', ['name'])
  if (listed === undefined) throw new Error(`${via.name} does not answer`)
  return (listed.rows as { name: string }[]).some(({ name }) => name === queue)
}

test.for(KINDS)('a message expires after the failure, and not before its TTL: %s', async (kind) => {
  await until('the message has expired', () => deadLetters.has(`${kind} waits`), WAIT_MS)
  const expiredMs = deadLetters.get(`${kind} waits`) ?? 0
  expect(expiredMs).toBeGreaterThan(publishedMs + TTL_MS - 5) // The broker's clock rounds to milliseconds.
})

test.for(KINDS)('a queue that nobody uses goes, and has its whole time at whoever leads it: %s', async (kind) => {
  await until('the queue has gone', async () => !(await isListed(cluster.node(1), `${kind}.unused`)), WAIT_MS)
  const sinceMs = kind === 'ha' ? killedMs : startedMs
  expect(performance.now()).toBeGreaterThan(sinceMs + EXPIRES_MS - 5)
})

test.for(KINDS)('the dead letters of a leader that was killed arrive: %s', async (kind) => {
  const missing = (): readonly string[] => dyingOf(kind).filter((text) => !deadLetters.has(text))
  await until('all letters have come', () => missing().length === 0, WAIT_MS)
})

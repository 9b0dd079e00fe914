import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Scheduler } from '@warren/kernel'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { NODE_TIMERS } from '../node-clock.ts'
import { awaitHello, HandshakeQueue } from './handshake-queue.ts'

let server: Server
beforeEach(async () => {
  server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
})
afterEach(() => void server.close())

async function arrived(): Promise<readonly [client: Socket, accepted: Socket]> {
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [accepted] = (await once(server, 'connection')) as [Socket]
  return [client, accepted]
}

/** Which of the two is called first. */
function outcomeOf(accepted: Socket, timeoutMs: number): Promise<'spoken' | 'silent'> {
  return new Promise((done) => {
    awaitHello(accepted, timeoutMs, { onHello: () => done('spoken'), onClose: () => done('silent') })
  })
}

test('what a client said first is there to be read, all of it', async () => {
  const [client, accepted] = await arrived()
  const outcome = outcomeOf(accepted, 60_000)
  client.end('hello')
  expect(await outcome).toBe('spoken')
  await nextTurn()
  let text = ''
  for await (const chunk of accepted) text += String(chunk)
  expect(text).toBe('hello')
})

test('a client that goes without a word is silent', async () => {
  const [client, accepted] = await arrived()
  const outcome = outcomeOf(accepted, 60_000)
  client.destroy()
  expect(await outcome).toBe('silent')
})

test('a client that stays without a word is sent away', async () => {
  const [client, accepted] = await arrived()
  const closed = once(client.resume(), 'close')
  expect(await outcomeOf(accepted, 20)).toBe('silent')
  await closed
})

/** Accepted sockets whose clients have sent their number, as `awaitHello` leaves them. */
async function withHellos(count: number) {
  const pairs = []
  for (let number = 0; number < count; number += 1) {
    const [client, accepted] = await arrived()
    client.write(String(number))
    await outcomeOf(accepted, 60_000)
    for (const socket of [client, accepted]) onTestFinished(() => void socket.destroy())
    pairs.push({ client, accepted })
  }
  return pairs
}

/** A queue that begins a handshake only in `beginAll`, which returns the input of each socket. */
function steppedQueue() {
  const clock = { ms: 0, nowMs: () => clock.ms }
  const [steps, begun] = [[], []]
  const scheduler = { defer: (_, step) => steps.push(step), charge() {} }
  const queue = new HandshakeQueue(scheduler, (socket) => begun.push(String(socket.read())), clock)
  const beginAll = () => {
    while (steps.length > 0) steps.shift()()
    return begun
  }
  return { queue, clock, beginAll }
}

test('one handshake begins in each turn', async () => {
  const begun = []
  const queue = new HandshakeQueue(new Scheduler(NODE_TIMERS), (socket) => begun.push(socket))
  for (const { accepted } of await withHellos(5)) queue.add(accepted)
  const sizes: number[] = []
  while (begun.length < 5) {
    await nextTurn()
    sizes.push(begun.length)
  }
  expect(sizes).toEqual([1, 2, 3, 4, 5])
})

test.each([
  [100, ['0', '1', '2']],
  [101, ['2', '1', '0']],
])('after a wait of %i ms, the handshakes begin in the order %j (TLSQUEUE-2)', async (waitMs, order) => {
  const { queue, clock, beginAll } = steppedQueue()
  for (const { accepted } of await withHellos(3)) queue.add(accepted)
  await nextTurn()
  clock.ms = waitMs

  expect(beginAll()).toEqual(order)
})

test.each([
  [0, 'destroy'],
  [1, 'destroy'],
  [1, 'resetAndDestroy'],
  [2, 'destroy'],
])('client %i of three is skipped after its %s (TLSQUEUE-1)', async (gone, close) => {
  const { queue, beginAll } = steppedQueue()
  const pairs = await withHellos(3)
  for (const { accepted } of pairs) queue.add(accepted.on('error', () => {}))

  pairs[gone].client[close]()
  await new Promise((closed) => pairs[gone].accepted.on('close', closed))

  expect(beginAll()).toEqual(['0', '1', '2'].toSpliced(gone, 1))
})

test('a hello that arrives in parts while it waits stays whole', async () => {
  const { queue, beginAll } = steppedQueue()
  const [{ client, accepted }] = await withHellos(1)
  queue.add(accepted)

  client.write('rest')
  await expect.poll(() => accepted.bytesRead).toBe(5)

  expect(beginAll()).toEqual(['0rest'])
})

test('a client that floods its socket is not read while it waits', async () => {
  const { queue } = steppedQueue()
  const [{ client, accepted }] = await withHellos(1)
  queue.add(accepted)

  client.on('error', () => {}).write(Buffer.alloc(4_000_000))
  await once(accepted, 'pause')
  for (let turn = 0; turn < 100; turn += 1) await nextTurn()

  expect(accepted.bytesRead).toBeLessThan(300_000)
})

test('a client that has gone before its hello was read gets no handshake (TLSQUEUE-1)', async () => {
  const begin = vi.fn()
  const queue = new HandshakeQueue(new Scheduler(NODE_TIMERS), begin)
  const [client, accepted] = await arrived()
  await new Promise((sent) => client.end('hello', sent))

  awaitHello(accepted, 60_000, { onHello: () => queue.add(accepted), onClose: expect.unreachable })
  await vi.waitUntil(() => accepted.destroyed || begin.mock.calls.length > 0)

  expect(begin).not.toHaveBeenCalled()
})

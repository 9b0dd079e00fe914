/** Both ends of a link on one thread, with small rings and scripted sockets, in an order that a seed chooses. */
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ManualTime } from '@warren/fakes'
import { SeededRandom } from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import { expect, onTestFinished, test } from 'vitest'
import { OpenSocket } from '../sockets/open-socket.ts'
import { RelayServer } from './relay-server.ts'
import { createRing } from './ring.ts'
import { createLinkEnds } from './thread-link.ts'
import { ThreadMemory } from './thread-memory.ts'
import { ThreadSockets } from './thread-sockets.ts'

const SEEDS = Array.from({ length: 12 }, (_, index) => index + 1)
const READ_OPTIONS = { readBuffer: Buffer.alloc(0), sendTimeoutMs: undefined }

function openLink(random, ringBytes = 4096) {
  const node = new NodeMemory(new ManualTime())
  for (const use of ['waitingInput', 'output']) node.setLimit(use, 400_000)
  const memory = new ThreadMemory(node.open())
  const [own, other] = createLinkEnds(() => createRing(ringBytes))
  const publishes = []
  const later = (publish) => publishes.push(publish)
  const counts = { blocked: 0, full: 0 }
  const main = new ThreadSockets(own, { later }, memory, {})
  const block = (writer) => {
    counts.blocked += 1
    writer.publish()
    main.link.read(1 + random.below(8)) // LINK-2: the main thread continues while this one waits.
  }
  const thread = new RelayServer(other, { later, block }, memory.inputWindow, {})
  onTestFinished(() => {
    main.link.close()
    thread.link.close()
  })
  async function step() {
    if (main.link.isFull) counts.full += 1
    if (random.below(3) > 0) for (const publish of publishes.splice(0)) publish()
    if (random.below(3) > 0) main.link.read(1 + random.below(20))
    if (random.below(3) > 0) thread.link.read(1 + random.below(20))
    await nextTurn()
  }
  return { node, main, thread, counts, step }
}

/** A client, its socket on the I/O thread, and its protocol on the main thread. */
function connect({ main, thread }, random) {
  const one = { sent: [], received: [], written: [], delivered: [], pendingWrites: 0, closes: 0, problems: [] }
  const bytesOf = (length) => {
    const bytes = Buffer.alloc(length)
    random.fill(bytes)
    return bytes
  }
  const received = (chunk, bytes) => {
    if (one.isCalling || one.closes > 0) one.problems.push('input during a call or after the close')
    one.received.push(Buffer.from(chunk.subarray(0, bytes)))
    return true
  }
  const ring = main.add(0, {
    received(chunk, bytes) {
      if (one.isPaused) one.problems.push('input during a pause')
      received(chunk, bytes)
    },
    receivedAfterFailure: received,
    closed() {
      if (one.isCalling) one.problems.push('close during a call')
      one.closes += 1
    },
  })
  const socket = new Duplex({
    read() {},
    write(chunk, _encoding, done) {
      one.accept = () => {
        one.accept = undefined
        one.delivered.push(Buffer.from(chunk))
        done()
      }
    },
  })
  thread.relay(ring.id, new OpenSocket(socket), READ_OPTIONS)
  const call = (action) => {
    one.isCalling = true
    action()
    one.isCalling = false
  }
  return Object.assign(one, {
    ring,
    socket,
    send(length = 1 + random.below(3_000)) {
      one.sent.push(bytesOf(length))
      socket.push(one.sent.at(-1))
    },
    write(length = 1 + random.below(9_000)) {
      const bytes = bytesOf(length)
      one.written.push(Buffer.from(bytes))
      call(() => {
        const direct = one.pendingWrites === 0 ? ring.writeNow(bytes, bytes.length) : 0
        if (direct === bytes.length) return void bytes.fill(0)
        one.pendingWrites += 1
        ring.write(bytes.subarray(direct), () => {
          one.pendingWrites -= 1
          bytes.fill(0) // The outbox reuses its buffer.
        })
      })
    },
    setPaused(isPaused) {
      one.isPaused = isPaused
      call(() => (isPaused ? ring.pause() : ring.resume()))
    },
    finish(ending) {
      one.ending = ending
      if (ending === 'clientEnds') socket.push(null)
      else if (ending === 'fails')
        socket.destroy(Object.assign(new Error('reset'), { syscall: random.below(2) ? 'read' : 'write' }))
      else call(() => (ending === 'nodeEnds' ? ring.end() : ring.destroy()))
      if (ending === 'nodeEnds') socket.once('finish', () => socket.push(null))
    },
  })
}

function expectPrefix(part, whole, isComplete, label) {
  const [actual, expected] = [Buffer.concat(part), Buffer.concat(whole)]
  expect(actual.equals(expected.subarray(0, actual.length)), `${label} is a prefix of what was sent`).toBe(true)
  if (isComplete) expect(actual.length, `${label} is complete`).toBe(expected.length)
}

test.each(SEEDS)(
  'THREADSOCKETS-1, RINGSOCKET-1, RINGSOCKET-2, RINGSOCKET-3, LINK-1, LINK-2: closes race with data, and every byte stays with its connection: seed %i',
  async (seed) => {
    const random = new SeededRandom(seed)
    const link = openLink(random)
    const all = []
    const endings = ['clientEnds', 'nodeEnds', 'fails', 'destroyed']
    for (let i = 0; i < 500; i += 1) {
      const open = all.filter(({ ending }) => ending === undefined)
      const one = open[random.below(6)]
      const choice = random.below(20)
      if (one === undefined) all.push(connect(link, random))
      else if (choice < 7) one.send()
      else if (choice < 14) one.write()
      else if (choice < 18) one.setPaused(!one.isPaused)
      else one.finish(endings[random.below(4)])
      for (const each of all) if (random.below(2) === 0) each.accept?.()
      if (random.below(2) === 0) await link.step()
    }

    for (const one of all) {
      if (one.ending === undefined) one.finish('clientEnds')
      one.setPaused(false)
    }
    while (link.main.count > 0 || all.some(({ closes }) => closes === 0)) {
      for (const one of all) one.accept?.()
      await link.step()
    }
    await link.step()

    for (const one of all) {
      const isOrderly = one.ending.endsWith('Ends')
      expectPrefix(one.received, one.sent, isOrderly, `input (${one.ending})`)
      expectPrefix(one.delivered, one.written, isOrderly, `output (${one.ending})`)
      expect(one.problems).toEqual([])
      expect(one.closes, 'closes').toBe(1)
      expect(one.pendingWrites, 'writes that never ended').toBe(0)
    }
    expect(link.node.totalBytes, 'charged memory').toBe(0)
    expect(link.counts.blocked, 'the I/O thread found its ring full').toBeGreaterThan(0)
    expect(link.counts.full, 'the main thread found its ring full').toBeGreaterThan(0)
  },
)

test('THREADMEMORY-1, THREADMEMORY-2: blocked publishers and stalled readers are charged, and hold only a small window each', async () => {
  const random = new SeededRandom(1)
  const link = openLink(random, 1_048_576)
  const { waitingInput, output } = link.node.shares
  const all = []
  for (let i = 0; i < 40; i += 1) {
    const one = connect(link, random)
    one.write(40_000)
    await nextTurn()
    for (let j = 0; j < 40; j += 1) one.send(1_024) // The thread reads ahead before it learns of the pause.
    one.setPaused(true)
    all.push(one)
    for (let j = 0; j < 10; j += 1) await link.step()
  }
  for (let j = 0; j < 100; j += 1) await link.step()

  expect(waitingInput.bytes).toBeGreaterThanOrEqual(40 * 4_096)
  expect(waitingInput.bytes).toBeLessThanOrEqual(40 * 4_096 + waitingInput.limitBytes / 4)
  expect(output.bytes).toBe(40 * 16_384)
  expect(all.every(({ ring }) => ring.queuedInputBytes >= 4_096)).toBe(true)

  for (const one of all) one.setPaused(false)
  while (all.some(({ received }) => Buffer.concat(received).length < 40 * 1_024)) await link.step()
  expect(waitingInput.bytes).toBe(0)
})

test('THREADMEMORY-1: a login moves the held input and the unsent output to the vhost, until the close', async () => {
  const random = new SeededRandom(1)
  const link = openLink(random, 1_048_576)
  const { waitingInput, output } = link.node.shares
  const vhost = link.node.vhost('orders')
  const one = connect(link, random)
  await nextTurn()
  one.write(16_384)
  one.send(1_024)
  one.setPaused(true)
  while (one.ring.queuedInputBytes === 0) await link.step()
  const heldBytes = waitingInput.bytes

  one.ring.chargeTo(vhost.account)
  expect(vhost.bytes).toMatchObject({ waitingInput: heldBytes, output: 16_384 })
  expect(waitingInput.bytes, 'the input counts once').toBe(heldBytes)
  expect(output.bytes, 'the output counts once').toBe(16_384)

  one.finish('destroyed')
  while (link.main.count > 0) await link.step()
  expect(vhost.totalBytes).toBe(0)
  expect(link.node.totalBytes).toBe(0)
})

test('a socket has caught up only when the input before the previous call has arrived', async () => {
  const random = new SeededRandom(1)
  const link = openLink(random, 1_048_576)
  const one = connect(link, random)
  await nextTurn()
  one.send(100)

  expect(one.ring.isInputDelayed, 'the thread has not passed the input on').toBe(true)
  expect([one.ring.hasCaughtUp(), one.ring.hasCaughtUp()]).toEqual([false, false])
  while (!one.ring.hasCaughtUp()) await link.step()
  expect(one.received).toEqual(one.sent)
  expect(one.ring.hasCaughtUp(), 'each answer counts once').toBe(false)
})

test('RINGSOCKET-2: a write that precedes a destroy is sent, also during a recall', async () => {
  const random = new SeededRandom(1)
  const link = openLink(random)
  const one = connect(link, random)
  one.ring.recall()
  one.write(100)
  one.finish('destroyed')
  one.write(100)

  while (link.main.count > 0 || one.pendingWrites > 0) {
    one.accept?.()
    await link.step()
  }
  expect(one.delivered).toEqual(one.written.slice(0, 1))
})

import { crc32 } from 'node:zlib'
import type { EventsListener } from '@warren/cluster'
import {
  fail,
  MessageRef,
  NO_TTL,
  type NodeId,
  ok,
  type QueueName,
  type QueueUid,
  SILENT_LOG,
  type VhostName,
} from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { ManualTime, MemoryDisk } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import type { ConfirmParts } from '../confirm-parts.ts'
import { SalvageFileWriter } from './salvage-file.ts'
import type { SalvageFileFacts } from './salvage-file-facts.ts'
import { SalvageStore } from './salvage-store.ts'
import { Salvager, type SalvagerOptions } from './salvager.ts'

const ONE = 'one' as NodeId
const TWO = 'two' as NodeId
const THREE = 'three' as NodeId
const LINEAGE = 5
const LOST = 4
const VHOST = '/' as VhostName

type Answer = object | undefined

function recordOf(body: string): Buffer {
  const message = new MessageRef()
  message.begin(Buffer.from(body), 0, body.length, true, body.length, 0, NO_TTL)
  const record = Buffer.alloc(message.recordBytes)
  message.write(record, 0)
  return record
}

/** A node, its queue, and a peer that answers what it is told to. */
class Dependencies {
  readonly disk = new MemoryDisk()
  readonly time = new ManualTime()
  readonly queues = new Map<string, QueueRecord>()
  /** What the queue has confirmed, in order. */
  readonly taken: string[] = []
  /** The names of the queues that messages were published to. */
  readonly takers = new Set<string>()
  readonly asked: object[] = []
  readonly members = new Set<NodeId>([ONE, TWO])
  refuses: (body: string) => boolean = () => false
  answersNothing = false
  isBlocked = false
  peer: () => Answer = () => undefined
  isReachable = true
  readonly #listeners: EventsListener[] = []
  handler: Parameters<SalvagerOptions['metadata']['handle']>[1] = () => {}

  declare(name: string, fields: Partial<QueueRecord> = {}): void {
    const queue = {
      vhost: VHOST,
      name: name as QueueName,
      uid: 9 as QueueUid,
      leader: TWO,
      durable: true,
      ...fields,
    }
    const record = { state: 'running', exclusiveOwner: undefined, ...queue } as QueueRecord // As far as salvage looks at it.
    this.queues.set(name, record)
    for (const listener of this.#listeners) listener([{ kind: 'queueDeclared', queue: record }], 1)
  }

  async keep(title: string, bodies: readonly string[], facts: Partial<SalvageFileFacts> = {}): Promise<void> {
    const store = await SalvageStore.open(this.disk)
    const file = await store.create(title)
    const writer = new SalvageFileWriter(file, crc32)
    for (const [i, body] of bodies.entries()) await writer.add(i + 1, recordOf(body), 0, recordOf(body).length)
    await writer.end()
    await file.close()
    const known = {
      formatVersion: 2 as const,
      lineage: LOST,
      uid: 9 as QueueUid,
      leader: ONE,
      comparedIn: LINEAGE,
      compared: [],
      held: undefined,
    }
    const of = {
      vhost: VHOST,
      queue: 'q' as QueueName,
      messages: bodies.length,
      file: store.messagesFile(title),
      offset: 0,
    }
    await store.write({ title, facts: { ...known, ...of, ...facts } })
  }

  async start(mode: SalvagerOptions['mode'] = 'republish'): Promise<Salvager> {
    const salvager = await Salvager.start({
      store: await SalvageStore.open(this.disk),
      crc32,
      self: ONE,
      mode,
      clock: this.time,
      timers: this.time,
      log: SILENT_LOG,
      metadata: {
        metadata: {
          lineage: LINEAGE,
          member: (id: NodeId) => (this.members.has(id) ? { id, name: id } : undefined),
          queue: (_vhost: VhostName, name: QueueName) => this.queues.get(name),
          queueByUid: (uid: QueueUid) => [...this.queues.values()].find((queue) => queue.uid === uid),
        } as unknown as SalvagerOptions['metadata']['metadata'], // All that salvage asks of it.
        handle: (_name, handler) => {
          this.handler = handler
        },
        onEvents: (listener) => {
          this.#listeners.push(listener)
          return () => {}
        },
        reachable: () => this.isReachable,
        request: (_node, _name, payload, done) => {
          this.asked.push(JSON.parse(Buffer.from(payload).toString()) as object)
          const answer = this.peer()
          done(answer === undefined ? fail({ kind: 'timeout', text: '' }) : ok(Buffer.from(JSON.stringify(answer))))
        },
      },
      port: {
        isBlocked: false,
        whenSafe: (_uid, done) => done(true),
        holds: () => true,
        publish: (queue, message, tracker, seqNo) => {
          this.takers.add(queue.name)
          return this.#publish(message, tracker, seqNo)
        },
      },
    })
    return salvager
  }

  /** Time passes; what is asked for in it happens. */
  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 5) {
      for (let i = 0; i < 3; i += 1) await new Promise((resolve) => setImmediate(resolve))
      this.time.step()
      this.time.advance(5)
    }
    for (let i = 0; i < 5; i += 1) await new Promise((resolve) => setImmediate(resolve))
  }

  ask(question: object, by = THREE): unknown {
    let said: unknown
    this.handler(by, Buffer.from(JSON.stringify(question)), (response) => {
      said = response.ok ? JSON.parse(Buffer.from(response.value).toString()) : response.error
    })
    return said
  }

  async files(): Promise<readonly string[]> {
    return (await this.disk.subdirectory('kept-aside')).list()
  }

  #publish(
    { source, contentStart, contentEnd }: { source: Buffer; contentStart: number; contentEnd: number },
    tracker: ConfirmParts,
    seqNo: number,
  ): undefined {
    const body = source.toString('latin1', contentStart, contentEnd)
    tracker.expect(seqNo, 1)
    if (this.answersNothing) return
    this.time.soon(() => {
      if (this.refuses(body)) return tracker.partFailed(seqNo)
      this.taken.push(body)
      tracker.partDone(seqNo)
    })
  }
}

test('what was kept is published in its order, one file after the other, and its files go', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b', 'c'])
  await dependencies.keep('2', ['d', 'e'])
  const salvager = await dependencies.start()
  await dependencies.pass(200)
  expect(dependencies.taken).toEqual(['a', 'b', 'c', 'd', 'e'])
  expect(salvager.facts()).toEqual([])
  expect(await dependencies.files()).toEqual([])
})

test('what is refused is published again, what was confirmed behind it is not (SALVAGE-1)', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b', 'c'])
  let refusals = 2
  dependencies.refuses = (body) => body === 'b' && refusals-- > 0
  const salvager = await dependencies.start()
  await dependencies.pass(300)
  expect(dependencies.taken).toEqual(['a', 'c'])
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'the queue refuses them', messages: 2 })
  await dependencies.pass(6_000)
  expect(dependencies.taken).toEqual(['a', 'c', 'b'])
  expect(salvager.facts()).toEqual([])
})

test('a queue that does not answer is asked again, from the first message without an answer on', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b'])
  dependencies.answersNothing = true
  const salvager = await dependencies.start()
  await dependencies.pass(60_700)
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'the queue does not answer', messages: 2 })
  dependencies.answersNothing = false
  await dependencies.pass(2_500)
  expect(dependencies.taken).toEqual(['a', 'b'])
  expect(await dependencies.files()).toEqual([])
})

test('messages wait for a durable queue of their name, and come soon after it is declared (SALVAGE-4)', async () => {
  const dependencies = new Dependencies()
  await dependencies.keep('1', ['a'])
  const salvager = await dependencies.start()
  await dependencies.pass(40_000)
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'there is no such queue' })
  dependencies.declare('q', { durable: false })
  await dependencies.pass(2_000)
  expect(salvager.facts()[0]?.reason).toBe('the queue is not durable')
  dependencies.declare('q')
  await dependencies.pass(2_000)
  expect(dependencies.taken).toEqual(['a'])
})

test('a mirror keeps its copy until who led the queue has published, and drops it then (SALVAGE-3)', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a'], { leader: TWO })
  dependencies.peer = () => ({ published: 'no' })
  const salvager = await dependencies.start()
  await dependencies.pass(1_000)
  expect(dependencies.asked[0]).toEqual({ kind: 'published', lineage: LINEAGE, of: LOST, uid: 9 })
  expect(salvager.facts()[0]?.reason).toBe('two, which led the queue, publishes it')
  dependencies.peer = () => ({ published: 'yes' })
  await dependencies.pass(8_000)
  expect(dependencies.taken).toEqual([])
  expect(await dependencies.files()).toEqual([])
})

test('a mirror publishes its copy when who led the queue knows nothing, or is no member any more', async () => {
  for (const isMember of [true, false]) {
    const dependencies = new Dependencies()
    dependencies.declare('q')
    await dependencies.keep('1', ['a'], { leader: TWO })
    if (!isMember) dependencies.members.delete(TWO)
    dependencies.peer = () => ({ published: 'unknown' })
    await dependencies.start()
    await dependencies.pass(1_000)
    expect(dependencies.taken).toEqual(['a'])
  }
})

test('no answer, or an answer that is none, is waited for', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a'], { leader: TWO })
  const salvager = await dependencies.start()
  await dependencies.pass(1_000)
  dependencies.peer = () => ({ published: 'perhaps' })
  await dependencies.pass(8_000)
  dependencies.isReachable = false
  const asked = dependencies.asked.length
  await dependencies.pass(20_000)
  expect(dependencies.asked).toHaveLength(asked)
  expect(dependencies.taken).toEqual([])
  expect(salvager.facts()[0]?.reason).toBe('two, which led the queue, does not answer')
})

test('messages of a queue that has another name in this history go there', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('renamed')
  dependencies.declare('q', { uid: 10 as QueueUid })
  await dependencies.keep('1', ['a'])
  await dependencies.start()
  await dependencies.pass(200)
  expect([...dependencies.takers]).toEqual(['renamed'])
})

test('what the queue has already is not published', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b', 'c', 'd'], { compared: [[1, 4]] })
  dependencies.peer = () => ({
    held: [
      [1, 1],
      [3, 1],
    ],
  })
  await dependencies.start()
  await dependencies.pass(1_000)
  expect(dependencies.taken).toEqual(['b', 'd'])
  expect(await dependencies.files()).toEqual([])
})

test('in another history than the one it was kept for, indexes are not compared', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b'], { compared: [[1, 2]], comparedIn: LINEAGE - 1 })
  dependencies.peer = () => ({ held: [[1, 2]] })
  await dependencies.start()
  await dependencies.pass(1_000)
  expect(dependencies.taken).toEqual(['a', 'b'])
})

test('many that wait have their turn each', async () => {
  const dependencies = new Dependencies()
  for (let i = 0; i < 40; i += 1) await dependencies.keep(`${100 + i}`, ['a'], { queue: `absent ${i}` as QueueName })
  await dependencies.keep('999', ['b'])
  dependencies.declare('q', { state: 'down' })
  await dependencies.start()
  await dependencies.pass(400_000)
  dependencies.declare('q')
  await dependencies.pass(5_000)
  expect(dependencies.taken).toEqual(['b'])
}, 60_000)

test('a file that is damaged stays, and its mirrors hear that nothing is known of it', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b'])
  const store = await SalvageStore.open(dependencies.disk)
  await store.addLed(
    LOST,
    new Map([
      [9, []],
      [10, [TWO]],
    ]),
  )
  const folder = await dependencies.disk.subdirectory('kept-aside')
  const bytes = Buffer.from((await folder.readFile('1.messages')) ?? [])
  bytes[bytes.length - 1] = 0
  await folder.replaceFile('1.messages', bytes)
  const question = { kind: 'published', lineage: LINEAGE, of: LOST, uid: 9 }
  const salvager = await dependencies.start()
  expect(dependencies.ask(question)).toEqual({ published: 'no' })
  await dependencies.pass(1_000)
  expect(salvager.facts()[0]?.reason).toContain('damaged record')
  expect(dependencies.ask(question)).toEqual({ published: 'unknown' })
  expect(dependencies.ask({ ...question, uid: 10 }, THREE)).toEqual({ published: 'yes' })
  // It may have had more than this leader ever saw.
  expect(dependencies.ask({ ...question, uid: 10 }, TWO)).toEqual({ published: 'unknown' })
  expect(await dependencies.files()).toContain('1.messages')
})

test('a disk that fails for a while keeps nothing back', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b', 'c'])
  const folder = await dependencies.disk.subdirectory('kept-aside')
  const replaceFile = folder.replaceFile.bind(folder)
  folder.replaceFile = async () => Promise.reject(new Error('no space'))
  let refusals = 1
  dependencies.refuses = (body) => body === 'c' && refusals-- > 0
  const salvager = await dependencies.start()
  await dependencies.pass(1_000)
  expect(salvager.facts()[0]).toMatchObject({ state: 'waiting', reason: 'no space', messages: 1 })
  folder.replaceFile = replaceFile
  await dependencies.pass(302_000)
  expect(dependencies.taken).toEqual(['a', 'b', 'c'])
  expect(await dependencies.files()).toEqual([])
}, 60_000)

test('facts that cannot be read keep the node from nothing, and from saying that all is published', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a'])
  await (await SalvageStore.open(dependencies.disk)).addLed(
    LOST,
    new Map([
      [9, []],
      [10, []],
    ]),
  )
  await (await dependencies.disk.subdirectory('kept-aside')).replaceFile('0.json', Buffer.from('{'))
  await dependencies.start()
  await dependencies.pass(500)
  expect(dependencies.taken).toEqual(['a'])
  expect(dependencies.ask({ kind: 'published', lineage: LINEAGE, of: LOST, uid: 10 })).toEqual({ published: 'unknown' })
})

test('who follows another history is told nothing, nor who asks nothing that is known', async () => {
  const dependencies = new Dependencies()
  await dependencies.start()
  expect(dependencies.ask({ kind: 'published', lineage: LOST, of: LOST, uid: 9 })).toBe(
    'this node follows another history',
  )
  expect(dependencies.ask({ kind: 'held', lineage: LINEAGE, uid: 9, runs: [[1, 1e12]] })).toBe(
    'not a message of this kind',
  )
  expect(dependencies.ask({ kind: 'held', lineage: LINEAGE, uid: 9, runs: [[1, 2]] })).toEqual({ held: [[1, 2]] })
})

test('as configured, messages are shown and not published', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a'])
  const salvager = await dependencies.start('keep')
  await dependencies.pass(2_000)
  expect(dependencies.taken).toEqual([])
  expect(salvager.facts()[0]).toMatchObject({ state: 'kept', reason: 'as configured', messages: 1 })
  await salvager.stop()
})

test('after a crash it goes on behind what was confirmed and noted (SALVAGE-2)', async () => {
  const dependencies = new Dependencies()
  dependencies.declare('q')
  await dependencies.keep('1', ['a', 'b', 'c'])
  dependencies.refuses = (body) => body === 'c'
  const before = await dependencies.start()
  await dependencies.pass(300)
  await before.stop()
  dependencies.refuses = () => false
  await dependencies.start()
  await dependencies.pass(300)
  expect(dependencies.taken).toEqual(['a', 'b', 'c'])
})

test.each([
  [{ messagesMax: 5 }, 'max-length is 5, but was 10'],
  [{ messageBytesMax: 5 }, 'max-length-bytes is 5, but was not set'],
  [{ messageTtlMs: 5 }, 'message-ttl is 5, but was not set'],
  [{ expiresMs: 5 }, 'expires is 5, but was not set'],
  [{ deliveryLimit: 5 }, 'delivery-limit is 5, but was not set'],
])('messages wait while their queue has a stricter limit than on the losing side: %j', async (limit, reason) => {
  const node = new Dependencies()
  node.declare('q', { settings: { overflow: 'drop-head', messagesMax: 10, ...limit } })
  await node.keep('1', ['a', 'b'], { limits: { 'max-length': 10 } })
  const salvager = await node.start()
  await node.pass(100)
  expect([node.taken, salvager.facts()]).toMatchObject([[], [{ reason: expect.stringContaining(reason) }]])
  node.declare('q', { settings: { overflow: 'drop-head', messagesMax: 10 } })
  await node.pass(1600)
  expect(node.taken).toEqual(['a', 'b'])
  await salvager.stop()
})

test('messages are republished into a queue whose limit is the largest 64-bit integer', async () => {
  const node = new Dependencies()
  const limit = Number(2n ** 63n - 1n)
  node.declare('q', { settings: { overflow: 'drop-head', messageBytesMax: limit } })
  await node.keep('1', ['a', 'b'], { limits: { 'max-length-bytes': limit } })
  const salvager = await node.start()
  await node.pass(100)
  expect(node.taken).toEqual(['a', 'b'])
  await salvager.stop()
})

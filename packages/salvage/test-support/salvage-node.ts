/** A node with salvaged files. The test decides what its queue and the other nodes answer. */
import { crc32 } from 'node:zlib'
import type { ConfirmParts } from '@warren/broker'
import type { EventsListener } from '@warren/cluster'
import { fake, ManualTime, MemoryDisk } from '@warren/fakes'
import {
  fail,
  MessageRef,
  NO_TTL,
  type NodeId,
  ok,
  present,
  type QueueName,
  type QueueUid,
  SILENT_LOG,
  type VhostName,
} from '@warren/kernel'
import type { MetadataEvent, QueueRecord } from '@warren/model'
import { headAndContent } from '../../broker/test-support/wire-records.ts'
import { CopyRegistry } from '../src/copies/copy-registry.ts'
import type { SalvagerOptions } from '../src/file-attempts.ts'
import { SalvageFileWriter } from '../src/files/salvage-file.ts'
import type { SalvageFileFacts } from '../src/files/salvage-file-facts.ts'
import { SalvageStore } from '../src/files/salvage-store.ts'
import { Salvager } from '../src/salvager.ts'

export const ONE = 'one' as NodeId
export const TWO = 'two' as NodeId
export const THREE = 'three' as NodeId
export const LINEAGE = 5
export const LOST = 4
const VHOST = '/' as VhostName

type Answer = object | undefined

function recordOf(body: string): Buffer {
  const message = new MessageRef()
  message.begin(Buffer.from(body), 0, body.length, true, body.length, 0, NO_TTL)
  return headAndContent(message)
}

export class SalvageNode {
  readonly disk = new MemoryDisk()
  readonly time = new ManualTime()
  readonly queues = new Map<string, QueueRecord>()
  /** The bodies that the queue has confirmed, in order. */
  readonly taken: string[] = []
  /** The names of the queues that messages were published to. */
  readonly takers = new Set<string>()
  readonly asked: object[] = []
  /** The reasons that were logged as warnings. */
  readonly warnings: unknown[] = []
  readonly members = new Set<NodeId>([ONE, TWO])
  refuses: (body: string) => boolean = () => false
  answersNothing = false
  peer: () => Answer = () => undefined
  isReachable = true
  readonly listeners = new Set<EventsListener>()
  /** The registry of the latest start. */
  registry: CopyRegistry | undefined = undefined
  handler: Parameters<SalvagerOptions['metadata']['handle']>[1] = () => {}

  declare(name: string, fields: Partial<QueueRecord> = {}): void {
    const queue = {
      vhost: VHOST,
      name: name as QueueName,
      uid: 9 as QueueUid,
      leader: TWO,
      durable: true,
      settings: {},
      ...fields,
    }
    const record = { state: 'running', exclusiveOwner: undefined, ...queue } as QueueRecord // Salvage reads no other field.
    this.queues.set(name, record)
    this.announce({ kind: 'queueDeclared', queue: record })
  }

  announce(event: object): void {
    for (const listener of this.listeners) listener([event as MetadataEvent], 1)
  }

  async keep(title: string, bodies: readonly string[], facts: Partial<SalvageFileFacts> = {}): Promise<void> {
    const store = await SalvageStore.open(this.disk)
    const file = await store.create(title)
    const writer = new SalvageFileWriter(file, crc32)
    for (const [i, record] of bodies.map(recordOf).entries()) await writer.add(i + 1, record, 0, record.length)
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
    const options = {
      store: await SalvageStore.open(this.disk),
      crc32,
      self: ONE,
      mode,
      clock: this.time,
      timers: this.time,
      log: { ...SILENT_LOG, warn: (_text, fields) => this.warnings.push(fields?.['reason']) },
      metadata: {
        current: fake<SalvagerOptions['metadata']['current']>({
          lineage: LINEAGE,
          member: (id: NodeId) => (this.members.has(id) ? { id, name: id } : undefined),
          queue: (_vhost: VhostName, name: QueueName) => this.queues.get(name),
          queueByUid: (uid: QueueUid) => [...this.queues.values()].find((queue) => queue.uid === uid),
          mayBeDeclaredLater: () => true,
        }), // Salvage calls no other method.
        handle: (_name, handler) => {
          this.handler = handler
        },
        onEvents: (listener) => {
          this.listeners.add(listener)
          return () => this.listeners.delete(listener)
        },
        propose: () => {},
        reachable: () => this.isReachable,
        request: (_node, name, payload, done) => {
          if (name === 'republish-lock') return done(ok(Buffer.from(JSON.stringify({ isGranted: true }))))
          this.asked.push(JSON.parse(Buffer.from(payload).toString()) as object)
          const answer = this.peer()
          done(answer === undefined ? fail({ kind: 'timeout', text: '' }) : ok(Buffer.from(JSON.stringify(answer))))
        },
      },
      port: {
        isBlocked: () => false,
        clearedHorizon: () => undefined,
        whenSafe: (_uid, done) => done(true),
        backlogOf: async () => ({ messages: this.taken.length, bytes: 0 }),
        holds: () => true,
        promotedIndex: () => 0,
        damagedRuns: () => [],
        publish: (queue, message, tracker, seqNo) => {
          this.takers.add(queue.name)
          return this.#publish(message, present(tracker), seqNo)
        },
      },
    } satisfies Omit<SalvagerOptions, 'registry'>
    const registry = await CopyRegistry.open({ ...options, disk: this.disk })
    this.registry = registry
    return Salvager.start({ ...options, registry })
  }

  /** Lets time pass, and the promises settle after each timer. */
  async pass(ms: number): Promise<void> {
    let isOver = false
    this.time.after(ms + 0.001, () => {
      isOver = true
    })
    while (!isOver) {
      do await new Promise((resolve) => setImmediate(resolve))
      while (this.time.step())
      await this.time.nextTimer()
    }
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
      if (this.refuses(body)) return tracker.partFailed(seqNo, { cause: 'maxLength' })
      this.taken.push(body)
      tracker.partDone(seqNo)
    })
  }
}

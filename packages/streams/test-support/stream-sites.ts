/** Real stream directories on memory disks, with scripted metadata and lanes. The tests ask for the marks themselves. */
import { crc32 } from 'node:zlib'
import { type MarkReport, StandbySyncRate, type StreamPluginHost, Turn } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import { ChunkBuilder, type TrackingEntry } from '@warren/codec'
import { type Fake, fake, ManualTime, MemoryDisk, promisesSettled } from '@warren/fakes'
import { type Log, present, RefusalRecorder, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, INITIAL_SITES } from '@warren/model'
import { NodeMemory } from '@warren/resources'
import { StreamGroups } from '../src/groups/stream-groups.ts'
import { readRange } from '../src/replica/read-range.ts'
import { StreamDirectory } from '../src/stream-directory.ts'
import { openStreamStorage } from '../src/stream-storage.ts'
import { healthyPeers, simpleEntry, streamRecord, textsOf } from './stream-fakes.ts'

export const UID = 7
const ALONE = { epoch: 1, mirrors: [], syncSet: ['a'], standby: 's' }

export class StreamSites {
  readonly time = new ManualTime()
  readonly nodes = new Map()
  readonly records = new Map()
  /** The records that wait for each frozen node. */
  readonly frozen = new Map<string, { bytes: number; deliver(): void }[]>()
  readonly errors: string[] = []
  /** The fields of each warning. */
  readonly warnings: object[] = []
  /** The delay of a record in one direction. */
  delayMs = 0
  sentRecords = 0
  /** For the nodes that start from now on. */
  syncBytesPerSecond = 50_000_000
  hasDiskAlarm = false
  hasQuorum = true
  lagInvalidations = 0
  /** The commits that their coordinators report as aborted. */
  readonly aborted = new Set<string>()
  readonly #disks = new Map<string, MemoryDisk>()
  readonly #metadata = {
    appliedIndex: 100_000,
    sites: INITIAL_SITES,
    featureFlags: new Set(FEATURE_FLAG_NAMES),
    queueByUid: (uid: number) => this.records.get(uid),
    streams: () => this.records.values(),
    member: () => ({ running: true, incarnation: 1, returns: 0 }),
    mayBeDeclaredLater: () => false,
    includes: () => true,
  }
  #round = 0

  /** Node a leads the stream, and node s has its standby replica. */
  static async open(names = 'as', more = {}): Promise<StreamSites> {
    const sites = new StreamSites()
    for (const name of names) await sites.start(name)
    await sites.place({ ...ALONE, ...more })
    return sites
  }

  async place(changes: object, uids = [UID]): Promise<void> {
    for (const uid of uids) {
      const queue = { ...(this.records.get(uid) ?? streamRecord({ ...ALONE, uid })), ...changes }
      this.records.set(uid, queue)
      for (const { directory } of this.nodes.values()) directory.onEvents([{ kind: 'queueChanged', queue }])
    }
    await this.settle()
  }

  /** Gives the stream a new epoch. */
  async elect(leader: string, more = {}): Promise<void> {
    const epoch = this.records.get(UID).epoch + 1
    this.#metadata.appliedIndex += 1
    const epochs = [{ epoch, begunAt: this.#metadata.appliedIndex, leader }]
    await this.place({ epoch, epochs, leader, ...more })
  }

  /** Stops all nodes, and starts s as the only node of the primary site. */
  async changeSite(isPlanned: boolean, more = {}): Promise<void> {
    for (const name of [...this.nodes.keys()]) await this.stop(name)
    this.#metadata.sites = {
      ...INITIAL_SITES,
      lastChange: { begunAt: this.#metadata.appliedIndex + 1, isPlanned, isPromoted: false },
    }
    await this.elect('s', { standby: 'a', mirrors: [], syncSet: ['s'], ...more })
    await this.start('s')
  }

  disk(name: string): MemoryDisk {
    if (!this.#disks.has(name)) this.#disks.set(name, new MemoryDisk())
    return present(this.#disks.get(name))
  }

  async start(name: string): Promise<void> {
    const { time } = this
    const log: Log = {
      ...SILENT_LOG,
      warn: (_text, fields = {}) => this.warnings.push(fields),
      error: (text, fields) => this.errors.push(`${text} ${fields?.['reason']}`),
    }
    const ports = { crc32, clock: time, timers: time, log, nodeId: name, incarnation: 1 }
    const storage = await openStreamStorage({ ...ports, disk: this.disk(name), onFailure: (e) => Promise.reject(e) })
    const propose: MetadataAccess['propose'] = ({ kind }, done) => {
      if (kind !== 'invalidateStandbyLag') return
      if (this.hasQuorum) this.lagInvalidations += 1
      time.soon(() => done(fake({ ok: this.hasQuorum })))
    }
    const metadata = {
      current: this.#metadata,
      reachable: () => true,
      isStored: () => true,
      propose,
      onEvents: () => () => {},
      onRestored: () => () => {},
    }
    const commits: Fake<ConstructorParameters<typeof StreamGroups>[0]['commits']> = {
      inquire: (part, done) => done(this.aborted.has(part.id)),
      isDeleted: () => false,
    }
    const groups = new StreamGroups(fake({ ...ports, metadata, commits }))
    const host: Fake<StreamPluginHost> = {
      ...ports,
      metadata,
      leadership: { isAnnounced: true, covers: ({ leader }) => leader === name },
      account: new NodeMemory(time).open(),
      turn: new Turn(time),
      random: { below: () => 1 },
      dispatcher: {},
      refusals: new RefusalRecorder(),
      lengthLimits: {},
      slowPeers: healthyPeers(time),
      standbySyncRate: new StandbySyncRate(time, this.syncBytesPerSecond),
      hasStandbyDiskAlarm: () => this.hasDiskAlarm,
      openLane: (peer) => (this.nodes.has(peer) && this.nodes.has(name) ? this.#lane(name, peer) : undefined),
    }
    const coordinator: StreamGroups['coordinate'] = (coordinated) => groups.coordinate(coordinated)
    const directory = new StreamDirectory(fake(host), {
      ...storage,
      salvage: fake({ attach() {}, permitFor: () => undefined }),
      coordinator,
    })
    directory.reconcile()
    this.nodes.set(name, { directory, storage })
    for (const [peer, other] of this.nodes) if (peer !== name) other.directory.laneChanged(name)
    for (const peer of this.nodes.keys()) if (peer !== name) directory.laneChanged(peer)
    await this.settle()
  }

  /** A crash does not write the released indexes. */
  async stop(name: string, { isCrash = false } = {}): Promise<void> {
    const { directory, storage } = this.nodes.get(name)
    this.nodes.delete(name)
    this.frozen.delete(name)
    directory.close()
    for (const other of this.nodes.values()) other.directory.laneChanged(name)
    if (!isCrash) await storage.released.close()
    await storage.store.close()
    await this.settle()
  }

  freeze(name: string): void {
    this.frozen.set(name, [])
  }

  async thaw(name: string): Promise<void> {
    const records = present(this.frozen.get(name))
    this.frozen.delete(name)
    for (const { deliver } of records) deliver()
    await this.settle()
  }

  service(uid = UID) {
    return this.nodes.get(this.records.get(uid).leader).directory.leaderService(uid)
  }

  /** Appends one chunk for each text. */
  async publish(texts: readonly string[], uid = UID): Promise<void> {
    const { leader } = this.service(uid)
    for (const text of texts) {
      const [builder, entry] = [new ChunkBuilder(), simpleEntry(text)]
      builder.addEntry(entry, 0, entry.length)
      leader.append(builder)
    }
    leader.flush()
    await this.settle()
  }

  async track(...entries: TrackingEntry[]): Promise<void> {
    this.service().intake.track(entries)
    await this.settle()
  }

  log(name: string, uid = UID) {
    const stream = this.records.get(uid).settings.stream
    return this.nodes.get(name).storage.store.openLog(String(uid), { ...stream, maxBytes: stream.bytesMax })
  }

  async texts(name: string): Promise<string> {
    const log = await this.log(name)
    const texts: string[] = []
    await readRange(log, log.firstIndex, log.endIndex, (chunks) => void texts.push(...textsOf(chunks)))
    return texts.map((text) => text.trim()).join(' ')
  }

  /** Asks node a for the next round's mark. `report` is set when it answers. */
  async mark(releasedRound = 0): Promise<{ round: number; report?: MarkReport }> {
    this.#round += 1
    const asked: { round: number; report?: MarkReport } = { round: this.#round }
    this.nodes
      .get('a')
      .directory.standby.mark({ round: asked.round, mayRelease: true, releasedRound }, (report: MarkReport) => {
        asked.report = report
      })
    await this.settle()
    return asked
  }

  async releaseAll(): Promise<void> {
    await this.mark((await this.mark()).round)
  }

  async seconds(count: number): Promise<void> {
    for (let second = 0; second < count; second += 1) {
      this.time.advance(1_000)
      for (const { directory } of this.nodes.values()) directory.tick()
      await this.settle()
    }
  }

  async settle(): Promise<void> {
    for (let idle = 0; idle < 3; idle = this.time.step() ? 0 : idle + 1) await promisesSettled()
  }

  #lane(from: string, to: string) {
    const [sender, receiver] = [this.nodes.get(from), this.nodes.get(to)]
    const writer = {
      buffer: Buffer.alloc(0),
      offset: 0,
      begin: (_kind: number, bytes: number): void => void Object.assign(writer, { buffer: Buffer.allocUnsafe(bytes) }),
      end: () => {
        const { buffer } = writer
        const deliver = (): void => {
          const isOpen = this.nodes.get(from) === sender && this.nodes.get(to) === receiver
          if (isOpen) receiver.directory.record(from, buffer, 0, buffer.length, true)
        }
        this.sentRecords += 1
        if (this.frozen.has(to)) this.frozen.get(to)?.push({ bytes: buffer.length, deliver })
        else if (this.delayMs > 0) this.time.after(this.delayMs, deliver)
        else this.time.soon(deliver)
      },
    }
    return { writer, isCongested: false, scheduleFlush() {} }
  }
}

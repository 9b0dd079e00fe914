/**
 * The message log on a disk that loses power, or whose process ends while the machine runs on: many seeds, several lives each,
 * against a model that keeps everything. Between lives bits change on the disk: that costs the messages that they were in.
 */
import { crc32 } from 'node:zlib'
import { ManualTime, writeMessage } from '@warren/fakes'
import {
  DiskFullError,
  type Epoch,
  type LogIndex,
  type Position,
  type QueueUid,
  type Random,
  SeededRandom,
  SILENT_LOG,
} from '@warren/kernel'
import { MessageLog, type RecoveredQueues } from '@warren/storage'
import { expect, test } from 'vitest'
import { SimDisk } from './sim-disk.ts'

const SEEDS = Number(process.env['SEEDS'] ?? 300)
const LIVES = 5
/** The operations that fail on a full disk. On some file systems they include writes and syncs. */
const FULL = ['grow', 'make']

type Message = {
  readonly body: Buffer
  position: Position
  readonly targets: readonly [number, number][]
  /** A bit of it has changed on the disk. */
  isDamaged?: true
}
type Append =
  | { readonly kind: 'message'; readonly sequence: number; readonly message: Message }
  | {
      readonly kind: 'settle'
      readonly sequence: number
      readonly uid: number
      readonly operation: number
      readonly first: number
      readonly count: number
    }
  | {
      readonly kind: 'note'
      readonly sequence: number
      readonly uid: number
      readonly key: string
      readonly text: string
    }

interface Queue {
  lastIndex: number
  /** By index. */
  readonly messages: Map<number, Message>
  readonly notes: Map<string, string>
}
/** By uid. */
type State = Map<number, Queue>

class Run {
  readonly #random: Random
  readonly #timers = new ManualTime({ startMs: 0, soonIsTimer: true })
  #disk: SimDisk
  readonly #segmentBytes: number
  readonly #pageBytes: number
  readonly #pageNumbers: number
  /** Large: queues are drained, and segments go. */
  readonly #settledMax: number
  readonly #numbersSettles: boolean
  /** Small: live messages are moved all the time. */
  readonly #slack: number
  /** Small: contents leave memory all the time. */
  readonly #memoryBytes: number
  /** The state that is durable since the last recovery. */
  #base: State = new Map()
  /** The appends since the last start, in order. */
  #appends: Append[] = []
  /** The current contents of the queues. */
  #now: State = new Map()
  #released = new Set<number>()
  readonly #paused = new Set<number>()
  #reported = 0
  #failures = 0
  #nextUid = 1
  #nextBody = 1
  largestDiskBytes = 0
  /** Of this life. */
  #transients: Message[] = []

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
    for (let i = 0; i < 8; i += 1) this.#random.next()
    this.#disk = new SimDisk({ timers: this.#timers, random: this.#random, sectorBytes: this.#pick([512, 4096]) })
    this.#segmentBytes = this.#pick([1500, 4096, 10_000])
    this.#pageBytes = this.#pick([256, 1024, 4096])
    this.#pageNumbers = seed % 2 === 0 ? 2 : 2 ** 31 // Half of the runs reuse page numbers as soon as possible.
    this.#settledMax = this.#pick([10, 30, 300])
    this.#slack = this.#pick([0, 2, 1000])
    this.#numbersSettles = this.#random.next() < 0.5
    this.#memoryBytes = this.#pick([0, 3 * this.#pageBytes, Number.POSITIVE_INFINITY])
  }

  async life(isLast: boolean): Promise<void> {
    const log = await this.#recover()
    const choice = this.#random.next()
    if (choice < 0.2) this.#failSoon()
    else if (choice < 0.4) this.#fillSoon()
    const turns = this.#random.below(60)
    for (let turn = 0; turn < turns; turn += 1) {
      for (let i = this.#random.below(8); i > 0; i -= 1) this.#act(log)
      if (this.#random.next() < 0.7) log.flush()
      if (this.#random.next() < 0.1) log.maintain()
      for (let i = this.#random.below(6); i > 0; i -= 1) await this.#timers.nextTimer()
      await this.#readBack(log)
      this.largestDiskBytes = Math.max(this.largestDiskBytes, log.diskBytes)
    }
    if (isLast || this.#random.next() < 0.1) {
      // On a full disk the log closes without its pending appends.
      if (this.#failures === 0) this.#disk.fault = () => undefined
      await this.#timers.until(log.close())
      if (this.#failures === 0) expect(this.#reported).toBe(log.appendedSequence)
    }
    this.#durable = this.#reported
    this.#disk.fault = () => undefined
    this.#disk = this.#end()
    if (this.#durable > 0 && this.#random.next() < 0.3) await this.#damage()
  }

  /** A message that was there when this life began; not one that has just been moved: a last block that is bad counts as torn. */
  async #damage(): Promise<void> {
    const messages = [...this.#base.values()].flatMap((queue) => [...queue.messages.values()])
    const message = messages[this.#random.below(messages.length)]
    if (message === undefined) return
    const copies: { readonly name: string; readonly at: number; readonly block: number }[] = []
    let lastBlock = 0
    for (const name of await this.#timers.until(this.#disk.list())) {
      const bytes = Buffer.from((await this.#timers.until(this.#disk.readFile(name))) ?? [])
      const blocks = offsetsOf(Buffer.from('WBLK'), bytes).filter((at) => at + 24 <= bytes.length)
      const sequenceAt = (block: number | undefined): number =>
        block === undefined ? 0 : bytes.readUInt32BE(block + 20)
      lastBlock = Math.max(lastBlock, ...blocks.map(sequenceAt))
      for (const at of offsetsOf(message.body, bytes))
        copies.push({ name, at, block: sequenceAt(blocks.findLast((block) => block < at)) })
    }
    // The very last one may be torn indeed.
    if (copies.some(({ block }) => block >= lastBlock - 1)) return
    message.isDamaged = true
    for (const { name, at } of copies) this.#disk.rot(name, at + this.#random.below(message.body.length))
  }

  #end(): SimDisk {
    return this.#random.next() < 0.5 ? this.#disk.crash() : this.#disk.restart()
  }

  async #recover(): Promise<MessageLog> {
    this.#reported = 0
    this.#failures = 0
    // Now and then it ends again during recovery.
    while (this.#random.next() < 0.15) {
      void this.#open().catch(() => undefined)
      for (let i = this.#random.below(20); i > 0; i -= 1) await this.#timers.nextTimer()
      this.#disk = this.#end()
    }
    const { log, recovered } = await this.#timers.until(this.#open())
    log.onDurable = (upTo) => {
      expect(this.#failures).toBe(0)
      expect(upTo).toBeGreaterThan(this.#reported)
      this.#reported = upTo
    }
    if (this.#random.next() < 0.7) log.isSettled = (uid, index) => this.#now.get(uid)?.messages.has(index) !== true
    this.#transients = []
    return this.#check(log, recovered)
  }

  #open() {
    return MessageLog.open({
      disk: this.#disk,
      crc32,
      log: SILENT_LOG,
      nodeId: 'hare',
      salt: this.#random.below(2 ** 32),
      segmentBytes: this.#segmentBytes,
      pageBytes: this.#pageBytes,
      pageNumbers: this.#pageNumbers,
      diskSlackBytes: this.#slack * this.#segmentBytes,
      memorySlackBytes: this.#slack * this.#pageBytes,
      memoryBytes: this.#memoryBytes,
      onFailure: () => {
        this.#failures += 1
      },
    })
  }

  /** The recovered state must result from a prefix of the appends that includes all those reported as durable. */
  async #check(log: MessageLog, recovered: RecoveredQueues): Promise<MessageLog> {
    const found = await this.#timers.until(signatureOf(log, recovered, this.#released))
    const state = this.#base
    // The log appends notes of its own, so the last durable entry need not be one of ours.
    const durable = this.#appends.filter((append) => append.sequence <= this.#durable).length
    for (const append of this.#appends.slice(0, durable)) apply(state, append)
    let isFound = signature(state, this.#released) === found
    for (const append of this.#appends.slice(durable)) {
      if (isFound) break
      apply(state, append)
      isFound = signature(state, this.#released) === found
    }
    if (!isFound)
      throw new Error(`recovered is not a prefix of the appends:\n${found}\nbut\n${signature(state, this.#released)}`)
    // Messages of queues that the metadata no longer has are recovered until their segments are deleted.
    for (const uid of this.#released) {
      state.delete(uid)
      const unclaimed = recovered.get(uid as QueueUid)
      if (unclaimed === undefined) continue
      log.releaseQueue(uid as QueueUid)
      for (const position of unclaimed.positions) log.release(position as Position)
    }
    for (const [uid, queue] of state) {
      const positions = recovered.get(uid as QueueUid)
      for (const [i, index] of (positions?.indexes ?? []).entries()) {
        const message = queue.messages.get(index)
        if (message !== undefined) message.position = (positions?.positions[i] ?? 0) as Position
      }
    }
    this.#base = state
    this.#now = copyOf(state)
    this.#appends = []
    this.#durable = 0
    const damaged = [...this.#now].flatMap(([uid, { messages }]) =>
      Array.from(messages).flatMap(([index, { isDamaged }]) => (isDamaged ? [[uid, index] as const] : [])),
    )
    for (const [uid, index] of damaged) this.#settleRange(log, uid, index, 1) // Its queue goes on without it.
    return log
  }

  /** The append sequence reported durable in the life before. */
  #durable = 0

  #act(log: MessageLog): void {
    const choice = this.#random.next()
    if (choice < 0.7 || this.#now.size === 0) this.#append(log)
    else if (choice < 0.93) this.#settle(log)
    else if (choice < 0.96) this.#note(log)
    else if (choice < 0.97) this.#rest(log)
    else if (choice < 0.98) this.#transient(log)
    else this.#deleteQueue(log)
  }

  #append(log: MessageLog): void {
    const uids = [...this.#now.keys()].filter((uid) => !this.#paused.has(uid))
    if (uids.length < 2 || (uids.length < 6 && this.#random.next() < 0.1)) {
      this.#now.set(this.#nextUid, { lastIndex: 0, messages: new Map(), notes: new Map() })
      uids.push(this.#nextUid)
      this.#nextUid += 1
    }
    const count = this.#random.next() < 0.8 ? 1 : 1 + this.#random.below(uids.length)
    const from = this.#random.below(uids.length)
    const bytes = 12 + (this.#random.next() < 0.03 ? this.#random.below(9000) : this.#random.below(200))
    const body = Buffer.alloc(bytes, this.#nextBody % 251)
    body.writeUInt32BE(this.#nextBody)
    this.#nextBody += 1
    const targets: [number, number][] = []
    for (let i = 0; i < count; i += 1) {
      const uid = uids[(from + i) % uids.length] ?? 0
      const queue = this.#now.get(uid)
      if (queue === undefined) throw new Error('a queue without state')
      queue.lastIndex += 1
      targets.push([uid, queue.lastIndex])
    }
    const { position, sequence } = writeMessage(
      log,
      body,
      targets.map(([uid, index]) => [uid as QueueUid, index]),
    )
    const message: Message = { body, position, targets }
    for (const [uid, index] of targets) this.#now.get(uid)?.messages.set(index, message)
    log.retain(position, count - 1)
    this.#appends.push({ kind: 'message', sequence, message })
  }

  #note(log: MessageLog): void {
    const uid = this.#pick([...this.#now.keys()])
    const [key, text] = [this.#pick(['a', 'größe']), this.#pick(['', 'x', `${this.#nextBody}`.repeat(20)])]
    const sequence = log.appendNote(uid as QueueUid, 1 as Epoch, 0 as LogIndex, key, text)
    this.#appends.push({ kind: 'note', sequence, uid, key, text })
    setNote(this.#now.get(uid), key, text)
  }

  #settle(log: MessageLog): void {
    const uid = this.#pick([...this.#now.keys()])
    const queue = this.#now.get(uid)
    if (queue === undefined || queue.messages.size === 0) return
    const indexes = [...queue.messages.keys()].sort((a, b) => a - b)
    const first = this.#random.next() < 0.7 ? (indexes[0] ?? 0) : this.#pick(indexes)
    this.#settleRange(log, uid, first, this.#random.next() < 0.5 ? 1 : 1 + this.#random.below(this.#settledMax))
  }

  /** The queue is drained and not used any more: only notes can carry its last index from then on. */
  #rest(log: MessageLog): void {
    const uid = this.#pick([...this.#now.keys()])
    const queue = this.#now.get(uid)
    if (queue === undefined || this.#paused.has(uid)) return
    this.#paused.add(uid)
    if (queue.messages.size > 0) this.#settleRange(log, uid, 1, queue.lastIndex)
  }

  #settleRange(log: MessageLog, uid: number, first: number, count: number): void {
    const queue = this.#now.get(uid)
    if (queue === undefined) return
    // A queue without mirrors need not number its settles.
    if (this.#numbersSettles) queue.lastIndex += 1
    const operation = this.#numbersSettles ? queue.lastIndex : 0
    const firsts = Float64Array.of(first)
    const sequence = log.appendSettle(
      uid as QueueUid,
      1 as Epoch,
      operation as LogIndex,
      firsts,
      Float64Array.of(count),
      1,
    )
    this.#appends.push({ kind: 'settle', sequence, uid, operation, first, count })
    for (let index = first; index < first + count; index += 1) {
      const message = queue.messages.get(index)
      if (message === undefined) continue
      queue.messages.delete(index)
      log.release(message.position)
    }
  }

  #transient(log: MessageLog): void {
    const body = Buffer.alloc(40 + this.#random.below(100), this.#transients.length)
    const { position, sequence } = writeMessage(log, body, [])
    expect(sequence).toBe(0)
    this.#transients.push({ body, position, targets: [] })
    while (this.#transients.length > 0 && this.#random.next() < 0.45) {
      const [gone] = this.#transients.splice(this.#random.below(this.#transients.length), 1)
      if (gone !== undefined) log.release(gone.position)
    }
  }

  #deleteQueue(log: MessageLog): void {
    const uid = this.#pick([...this.#now.keys()])
    const queue = this.#now.get(uid)
    if (queue === undefined) return
    for (const message of queue.messages.values()) log.release(message.position)
    log.releaseQueue(uid as QueueUid)
    this.#now.delete(uid)
    this.#released.add(uid)
  }

  /** Some of it is looked at while it is here, some is fetched, and some of that is let go meanwhile. */
  async #readBack(log: MessageLog): Promise<void> {
    const queues = [...this.#now.values()].map(({ messages }) => [...messages.values()])
    for (const messages of [...queues, this.#transients]) {
      const message = messages[this.#random.below(messages.length)]
      if (message === undefined) continue
      const choice = this.#random.next()
      if (log.isInMemory(message.position)) expect(hereAt(log, message.position).equals(message.body)).toBe(true)
      else if (choice < 0.3) log.fetch(message.position, () => {})
      else if (choice < 0.5) log.paging.fetchAhead(this, 100, (ahead) => messages[ahead]?.position)
      else if (choice < 0.6) {
        const found = await this.#timers.until(bodyAt(log, message.position))
        expect(found?.equals(message.body)).toBe(true)
      }
    }
  }

  #failSoon(): void {
    let countdown = this.#random.below(40)
    const kind = this.#pick(['write', 'sync', 'grow'])
    this.#disk.fault = (operation) => {
      if (operation !== kind) return undefined
      countdown -= 1
      return countdown < 0 ? new Error('input/output error') : undefined
    }
  }

  /** For a while there is no room. Nothing fails. */
  #fillSoon(): void {
    const from = this.#random.below(60)
    const to = from + this.#random.below(100)
    const needSpace = this.#pick([FULL, [...FULL, 'write', 'sync']])
    let operations = 0
    this.#disk.fault = (operation) => {
      operations += 1
      return operations >= from && operations <= to && needSpace.includes(operation)
        ? new DiskFullError('no room')
        : undefined
    }
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T
  }
}

function apply(state: State, append: Append): void {
  if (append.kind === 'message') {
    for (const [uid, index] of append.message.targets) {
      const queue = queueIn(state, uid)
      queue.lastIndex = Math.max(queue.lastIndex, index)
      queue.messages.set(index, append.message)
    }
    return
  }
  const queue = queueIn(state, append.uid)
  if (append.kind === 'note') {
    setNote(queue, append.key, append.text)
    return
  }
  queue.lastIndex = Math.max(queue.lastIndex, append.operation)
  for (let index = append.first; index < append.first + append.count; index += 1) queue.messages.delete(index)
}

function queueIn(state: State, uid: number): Queue {
  const queue = state.get(uid) ?? { lastIndex: 0, messages: new Map(), notes: new Map() }
  state.set(uid, queue)
  return queue
}

function setNote(queue: Queue | undefined, key: string, text: string): void {
  if (text === '') queue?.notes.delete(key)
  else queue?.notes.set(key, text)
}

/** There is nothing to remember of it. */
function isBlank(
  queue: Pick<Queue, 'lastIndex'> & { readonly notes: { readonly size: number } },
  messages: number,
): boolean {
  return queue.lastIndex === 0 && messages === 0 && queue.notes.size === 0
}

function shownNotes(notes: ReadonlyMap<string, string>): string {
  return JSON.stringify([...notes].sort())
}

function copyOf(state: State): State {
  return new Map(
    [...state].map(([uid, { lastIndex, messages, notes }]) => {
      return [uid, { lastIndex, messages: new Map(messages), notes: new Map(notes) }]
    }),
  )
}

function signature(state: State, released: ReadonlySet<number>): string {
  const lines: string[] = []
  for (const uid of [...state.keys()].sort((a, b) => a - b)) {
    const queue = state.get(uid)
    if (queue === undefined || released.has(uid) || isBlank(queue, queue.messages.size)) continue
    const indexes = [...queue.messages.keys()].sort((a, b) => a - b)
    const messages = indexes.map((index) => `${index}:${describe(queue.messages.get(index))}`)
    lines.push(`${uid} last ${queue.lastIndex}: ${messages.join(' ')} ${shownNotes(queue.notes)}`)
  }
  return lines.join('\n')
}

async function signatureOf(
  log: MessageLog,
  recovered: RecoveredQueues,
  released: ReadonlySet<number>,
): Promise<string> {
  const lines: string[] = []
  for (const uid of [...recovered.keys()].sort((a, b) => a - b)) {
    const queue = recovered.get(uid)
    if (queue === undefined || released.has(uid) || isBlank(queue, queue.indexes.length)) continue
    const messages: string[] = []
    for (const [i, index] of queue.indexes.entries()) {
      const position = (queue.positions[i] ?? 0) as Position
      const body = await bodyAt(log, position)
      if (body !== undefined) expect(queue.bodies[i]).toBe(body.length)
      messages.push(`${index}:${describe(body && { body })}`)
    }
    lines.push(`${uid} last ${queue.lastIndex}: ${messages.join(' ')} ${shownNotes(queue.notes)}`)
  }
  return lines.join('\n')
}

function offsetsOf(part: Buffer, bytes: Buffer): readonly number[] {
  const offsets: number[] = []
  for (let at = bytes.indexOf(part); at >= 0; at = bytes.indexOf(part, at + 1)) offsets.push(at)
  return offsets
}

function describe(message: Pick<Message, 'body' | 'isDamaged'> | undefined): string {
  if (message === undefined || message.isDamaged) return '?'
  const { body } = message
  return `${body.readUInt32BE(0)}/${body.length}/${crc32(body)}`
}

/** Undefined when it is damaged. */
async function bodyAt(log: MessageLog, position: Position): Promise<Buffer | undefined> {
  const isWanted = !log.isInMemory(position) && !log.damage.has(position)
  if (isWanted) await new Promise<void>((resolve) => log.fetch(position, resolve))
  return log.damage.has(position) ? undefined : hereAt(log, position)
}

function hereAt(log: MessageLog, position: Position): Buffer {
  log.locate(position)
  const { buffer, contentStart, contentEnd } = log.located
  return buffer.subarray(contentStart, contentEnd)
}

test('after any end the log holds a prefix of the appends, including all durable and previously recovered ones (LOG-4)', async () => {
  let largest = 0
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const run = new Run(seed)
    try {
      for (let life = 0; life < LIVES; life += 1) await run.life(life === LIVES - 1)
      await run.life(true)
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
    largest = Math.max(largest, run.largestDiskBytes)
  }
  expect(largest).toBeGreaterThan(20_000)
}, 240_000)

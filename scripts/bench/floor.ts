// Measures the best replicated confirm latency that this machine allows. Three bare Node processes forward and sync the
// same messages as the `mirrored-latency` row, without AMQP, queues or a cluster. `--at-leader` corresponds to
// `mirrored-latency-at-leader`, and `--rate 2000` to `mirrored-steady`.
import { type ChildProcess, fork } from 'node:child_process'
import { constants, fsyncSync, mkdtempSync, openSync, rmSync, writeFileSync, writev } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readFlags, wholeNumber } from '../command-line.ts'

const USAGE = `Usage: npm run bench -- floor [--seconds N] [--at-leader] [--rate N]
--seconds 1 to 1000, default 6; --rate 1 to 100000 messages a second, default one after the other`
const NODE_FLAG = '--node'
const LOOPBACK = '127.0.0.1'
const DISK_BYTES = 16 * 1024 * 1024

/** A frame is its length (u16), its index in `KINDS` (u8), and zeros. */
const KINDS = ['publish', 'replicate', 'deliver', 'stored', 'confirm', 'ack', 'settle', 'join'] as const
type Kind = (typeof KINDS)[number]
const FRAMES = Object.fromEntries(KINDS.map((kind) => [kind, frameOf(kind)])) as Readonly<Record<Kind, Buffer>>

if (process.argv[2] === NODE_FLAG) await runNode(process.argv[3] ?? '', Number(process.argv[4]))
else await measure()

function frameOf(kind: Kind): Buffer {
  // 1 KiB and a broker's overhead.
  const frame = Buffer.alloc(KINDS.indexOf(kind) <= KINDS.indexOf('deliver') ? 1100 : 30)
  frame.writeUInt16BE(frame.length)
  frame[2] = KINDS.indexOf(kind)
  return frame
}

function onFrames(socket: Socket, listener: (kind: Kind) => void): void {
  let bytes: Buffer = Buffer.alloc(0)
  socket.setNoDelay(true)
  socket.on('data', (chunk: Buffer) => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk])
    while (bytes.length >= 3 && bytes.length >= bytes.readUInt16BE()) {
      const kind = KINDS[bytes.readUInt8(2)]
      bytes = bytes.subarray(bytes.readUInt16BE())
      if (kind !== undefined) listener(kind)
    }
  })
}

/** All frames of one turn are sent in one write. */
function send(socket: Socket | undefined, frame: Buffer): void {
  if (socket === undefined) return
  if (socket.writableCorked === 0) {
    socket.cork()
    process.nextTick(() => socket.uncork())
  }
  socket.write(frame)
}

/** Runs the leader if `leaderPort` is 0, and otherwise a mirror. */
async function runNode(folder: string, leaderPort: number): Promise<void> {
  const path = join(folder, String(process.pid))
  writeFileSync(path, Buffer.alloc(DISK_BYTES))
  fsyncSync(openSync(path, 'r+'))
  const file = openSync(path, constants.O_WRONLY | constants.O_DSYNC)
  let at = 0
  let waiting: (() => void)[] = []
  let isWriting = false
  /** One write is in progress at a time. It contains everything that arrived during the previous one. */
  const write = (): void => {
    if (isWriting || waiting.length === 0) return
    const stored = waiting
    waiting = []
    isWriting = true
    const frames = stored.map(() => FRAMES.replicate)
    const bytes = frames.length * FRAMES.replicate.length
    if (at + bytes > DISK_BYTES) at = 0
    writev(file, frames, at, (error) => {
      if (error !== null) throw error
      isWriting = false
      for (const done of stored) done()
      write()
    })
    at += bytes
  }
  const store = (done: () => void): void => {
    waiting.push(done)
    if (waiting.length === 1) process.nextTick(write)
  }
  const accept = leaderPort === 0 ? lead(store) : mirror(await open(leaderPort), store)
  // The publisher disconnects with confirms in flight. A node that exits during a measurement ends the run.
  const server = createServer((socket) => accept(socket.on('error', () => process.exit(1)))).listen(0, LOOPBACK, () =>
    process.send?.((server.address() as AddressInfo).port),
  )
}

/** Accepts the mirrors, and the publisher with `--at-leader`. The consumer connects to the second mirror. */
function lead(store: (done: () => void) => void): (socket: Socket) => void {
  const mirrors: Socket[] = []
  let publisher: Socket | undefined
  /** The number of messages that the leader and each mirror have stored. */
  const counts = [0, 0, 0]
  let confirmed = 0
  const stored = (place: number): void => {
    counts[place] = (counts[place] ?? 0) + 1
    for (; confirmed < Math.min(...counts); confirmed += 1) send(publisher, FRAMES.confirm)
  }
  return (socket) => {
    onFrames(socket, (kind) => {
      if (kind === 'join') mirrors.push(socket)
      else if (kind === 'stored') stored(1 + mirrors.indexOf(socket))
      else if (kind === 'ack') for (const each of mirrors) send(each, FRAMES.settle)
      else if (kind === 'publish') {
        publisher = socket
        for (const each of mirrors) send(each, FRAMES.replicate)
        send(mirrors[1], FRAMES.deliver)
        store(() => stored(0))
      }
    })
  }
}

function mirror(leader: Socket, store: (done: () => void) => void): (client: Socket) => void {
  let client: Socket | undefined
  onFrames(leader, (kind) => {
    if (kind === 'replicate') store(() => send(leader, FRAMES.stored))
    else if (kind !== 'settle') send(client, FRAMES[kind])
  })
  leader.write(FRAMES.join)
  return (socket) => {
    client = socket
    onFrames(client, (kind) => send(leader, FRAMES[kind]))
  }
}

function open(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, LOOPBACK, () => resolve(socket)).once('error', reject)
  })
}

async function measure(): Promise<void> {
  const flags = readFlags(USAGE, {
    seconds: { type: 'string', default: '6' },
    'at-leader': { type: 'boolean' },
    rate: { type: 'string' },
  })
  const milliseconds = wholeNumber(flags.seconds, { min: 1, max: 1000, usage: USAGE }) * 1000
  const rate = flags.rate === undefined ? undefined : wholeNumber(flags.rate, { min: 1, max: 100_000, usage: USAGE })
  const folder = mkdtempSync(join(tmpdir(), 'warren-floor-'))
  const nodes: ChildProcess[] = []
  const ended = Promise.withResolvers<never>()
  const start = (leaderPort: number): Promise<number> => {
    const node = fork(import.meta.filename, [NODE_FLAG, folder, String(leaderPort)])
    nodes.push(node)
    node.once('exit', () => ended.reject(new Error('a node has ended')))
    const started = new Promise<number>((resolve) => node.once('message', (port) => resolve(Number(port))))
    return Promise.race([started, ended.promise])
  }
  try {
    const leaderPort = await start(0)
    const mirrorPorts = [await start(leaderPort), await start(leaderPort)] as const
    const publisher = await open(flags['at-leader'] === true ? leaderPort : mirrorPorts[0])
    const consumer = await open(mirrorPorts[1])
    onFrames(consumer, () => send(consumer, FRAMES.ack))
    const published =
      rate === undefined ? publishInTurn(publisher, milliseconds) : publishAt(rate, publisher, milliseconds)
    const latenciesMs = await Promise.race([published, ended.promise])
    const settled = latenciesMs.slice(latenciesMs.length / 2).sort((a, b) => a - b) // The first half is the warm-up.
    const at = (share: number): string => (settled[Math.floor(settled.length * share)] ?? 0).toFixed(3)
    console.log(`confirm p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, of ${settled.length} messages`)
    for (const socket of [publisher, consumer]) socket.destroy()
  } finally {
    for (const node of nodes) node.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Publishes each message when the previous one is confirmed. */
function publishInTurn(publisher: Socket, milliseconds: number): Promise<readonly number[]> {
  const latenciesMs: number[] = []
  const startMs = performance.now()
  let sentMs = startMs
  return new Promise((resolve) => {
    onFrames(publisher, () => {
      const nowMs = performance.now()
      latenciesMs.push(nowMs - sentMs)
      if (nowMs - startMs >= milliseconds) return resolve(latenciesMs)
      sentMs = nowMs
      publisher.write(FRAMES.publish)
    })
    publisher.write(FRAMES.publish)
  })
}

/** Publishes at a fixed rate. Confirms arrive in order. */
function publishAt(rate: number, publisher: Socket, milliseconds: number): Promise<readonly number[]> {
  const latenciesMs: number[] = []
  const sentMs: number[] = []
  const startMs = performance.now()
  const timer = setInterval(() => {
    const nowMs = performance.now()
    while (sentMs.length < ((nowMs - startMs) / 1000) * rate) {
      sentMs.push(nowMs)
      send(publisher, FRAMES.publish)
    }
  }, 1)
  return new Promise((resolve) => {
    onFrames(publisher, () => {
      const nowMs = performance.now()
      latenciesMs.push(nowMs - (sentMs[latenciesMs.length] ?? nowMs))
      if (nowMs - startMs < milliseconds) return
      clearInterval(timer)
      resolve(latenciesMs)
    })
  })
}

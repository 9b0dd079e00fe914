// A link between sites or zones, also on kernels without netem: a TCP relay that delays both directions.
//
// The relay ends each TCP connection, so it models the delay and a full-sized window, but neither slow start nor loss.
// It runs as a program of its own, so that a busy test process adds no delay.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'

/** Linux's default limit for a socket's send buffer, which bounds the bytes that a sender has in flight. */
const WINDOW_BYTES = 4 * 1024 * 1024
/** Node's timers fire up to a millisecond early or late. Shorter waits than this use `SLEEP_MS` instead. */
const TIMER_MS_MIN = 10
/** The relay reads no input while it sleeps, so this is the largest error of a short delay. */
const SLEEP_MS = 0.1

/** Runs each action after the same delay, in the order of the calls. */
type Delay = (action: () => void) => void

/** A connection to the address `listen` is meant for the address `target`. */
export interface RelayRoute {
  readonly listen: string
  readonly target: string
}

interface RelayOptions {
  readonly routes: readonly RelayRoute[]
  readonly port: number
  readonly roundTripMs: number
}

/** Resolves once the relay listens. `launcher` names a namespace, whose removal ends the relay. */
export async function startDelayRelay(launcher: readonly string[], options: RelayOptions): Promise<void> {
  const [program = '', ...args] = [...launcher, process.execPath, import.meta.filename, JSON.stringify(options)]
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])
  if (child.exitCode !== null) throw new Error(`the relay exited with ${child.exitCode}`)
}

async function runRelay({ routes, port, roundTripMs }: RelayOptions): Promise<void> {
  const socketOptions = { noDelay: true, allowHalfOpen: true }
  const afterOneWay = delayOf(roundTripMs / 2)
  for (const { listen, target } of routes) {
    const server = createServer(socketOptions, (near) => {
      const far = connect({ host: target, port, ...socketOptions })
      forward(near, far, afterOneWay)
      forward(far, near, afterOneWay)
    })
    await once(server.listen(port, listen), 'listening')
  }

  process.stdin.resume().on('end', () => process.exit()) // The test process was killed.
  console.log('listening')
}

function delayOf(delayMs: number): Delay {
  // Timers with the same delay fire in the order of their creation.
  if (delayMs >= TIMER_MS_MIN) return (action) => void setTimeout(action, delayMs)

  const waiting: { readonly dueMs: number; readonly action: () => void }[] = []
  const neverNotified = new Int32Array(new SharedArrayBuffer(4))
  const runDue = (): void => {
    Atomics.wait(neverNotified, 0, 0, Math.min(SLEEP_MS, (waiting[0]?.dueMs ?? 0) - performance.now()))
    // An action is removed only after it has run, so that an action which it adds starts no second loop.
    for (let next = waiting[0]; next !== undefined && next.dueMs <= performance.now(); next = waiting[0]) {
      next.action()
      waiting.shift()
    }
    if (waiting.length > 0) setImmediate(runDue)
  }
  return (action) => {
    if (waiting.length === 0) setImmediate(runDue)
    waiting.push({ dueMs: performance.now() + delayMs, action })
  }
}

function forward(from: Socket, to: Socket, afterOneWay: Delay): void {
  let inFlightBytes = 0
  const acknowledge = (bytes: number): void => {
    inFlightBytes -= bytes
    if (inFlightBytes < WINDOW_BYTES) from.resume()
  }

  from.on('data', (chunk: Buffer) => {
    inFlightBytes += chunk.length
    if (inFlightBytes >= WINDOW_BYTES) from.pause()
    afterOneWay(() => to.write(chunk, () => afterOneWay(() => acknowledge(chunk.length))))
  })
  from.on('end', () => afterOneWay(() => to.end()))
  from.on('error', () => afterOneWay(() => to.destroy()))
}

if (import.meta.main) await runRelay(JSON.parse(process.argv[2] ?? '') as RelayOptions)

// A long link between sites, also on kernels without netem: a TCP relay that delays both directions.
//
// The relay ends each TCP connection, so it models the delay and a full-sized window, but neither slow start nor loss.
// It runs as a program of its own, so that a busy test process adds no delay.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'

/** Linux's default limit for a socket's send buffer, which bounds the bytes that a sender has in flight. */
const WINDOW_BYTES = 4 * 1024 * 1024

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
  for (const { listen, target } of routes) {
    const server = createServer(socketOptions, (near) => {
      const far = connect({ host: target, port, ...socketOptions })
      forward(near, far, roundTripMs)
      forward(far, near, roundTripMs)
    })
    await once(server.listen(port, listen), 'listening')
  }

  process.stdin.resume().on('end', () => process.exit()) // The test process was killed.
  console.log('listening')
}

/** Timers with the same delay fire in the order of their creation, so the bytes stay in order. */
function forward(from: Socket, to: Socket, roundTripMs: number): void {
  const afterOneWay = (action: () => void): void => void setTimeout(action, roundTripMs / 2)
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

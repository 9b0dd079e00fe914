// One process of `npm run bench -- crowds`: a measuring client, clients that log in, or connections that never
// authenticate.
import { readFileSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'amqplib'

export type CrowdOrder =
  | { readonly kind: 'probe'; readonly uri: string }
  | { readonly kind: 'clients'; readonly uri: string; readonly authority: string; readonly count: number }
  /** `first` is the last byte of their first source address, 127.0.1.x. */
  | { readonly kind: 'unauthenticated'; readonly port: number; readonly count: number; readonly first: number }

export interface CrowdReport {
  readonly opened: number
  readonly closed: number
  readonly ms: number
}

/** Times in ms. */
export interface ProbeReport {
  readonly count: number
  readonly p50: number
  readonly p99: number
  readonly max: number
}

const PAUSE_MS = 1
const TIMEOUT_MS = 60_000
const UNAUTHENTICATED_PER_ADDRESS = 1_000

process.once('message', (order: CrowdOrder) => {
  const began =
    order.kind === 'probe' ? probe(order) : order.kind === 'clients' ? clients(order) : connectUnauthenticated(order)
  began.catch((error: unknown) => {
    console.error(error)
    process.exit(1)
  })
})

/** Publishes one message at a time with confirms. On `end` it reports the latencies since `begin`. */
async function probe({ uri }: CrowdOrder & { readonly kind: 'probe' }): Promise<void> {
  const connection = await connect(uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('probe', { arguments: { 'x-max-length': 10 } })
  let times: number[] = []
  process.on('message', (word: 'begin' | 'end') => {
    if (word === 'end') process.send?.(reportOf(times))
    times = []
  })
  process.send?.('ready')
  for (;;) {
    const startMs = performance.now()
    channel.sendToQueue('probe', Buffer.alloc(100))
    await channel.waitForConfirms()
    times.push(performance.now() - startMs)
    await sleep(PAUSE_MS)
  }
}

function reportOf(times: readonly number[]): ProbeReport {
  const sorted = times.toSorted((a, b) => a - b)
  const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0
  return { count: sorted.length, p50: at(0.5), p99: at(0.99), max: at(1) }
}

async function clients({ uri, authority, count }: CrowdOrder & { readonly kind: 'clients' }): Promise<void> {
  const ca = [readFileSync(authority)]
  const startMs = performance.now()
  const outcomes = await Promise.allSettled(
    Array.from({ length: count }, () => connect(uri, { ca, timeout: TIMEOUT_MS })),
  )
  const failures = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [String(outcome.reason)] : []))
  for (const reason of new Set(failures)) console.error(`  ${reason}`)
  report({ opened: count - failures.length, closed: failures.length, ms: performance.now() - startMs })
}

/** Opens the connections as fast as possible, and resolves once each was accepted or closed. */
async function connectUnauthenticated({
  port,
  count,
  first,
}: CrowdOrder & { readonly kind: 'unauthenticated' }): Promise<void> {
  const startMs = performance.now()
  let [opened, closed] = [0, 0]
  const arrived = Array.from({ length: count }, (_, i) => {
    const localAddress = `127.0.1.${first + Math.floor(i / UNAUTHENTICATED_PER_ADDRESS)}`
    const socket = connectTcp({ port, host: '127.0.0.1', localAddress })
    return new Promise<void>((done) => {
      socket.on('connect', () => {
        opened += 1
        done()
      })
      socket.on('error', () => done())
      socket.on('close', () => {
        closed += 1
        done()
      })
      socket.resume()
    })
  })
  await Promise.all(arrived)
  report({ opened, closed, ms: performance.now() - startMs })
}

function report(told: CrowdReport): void {
  process.send?.(told)
}

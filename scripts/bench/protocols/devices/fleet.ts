// The devices of the benchmark, in child processes that each stay below the limit of open files, and their publisher.
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectMqtt, packet, text } from '../mqtt-socket.ts'
import type { ConnectOrder, FleetOrder, FleetReport } from './fleet-process.ts'

const DEVICES_PER_PROCESS = 17_000
const PAYLOAD_BYTES = 100
/** The publishes that wait for their PUBACK. */
const WINDOW = 500
const PUBLISH_MS_MAX = 900_000

export class Fleet {
  /** Connections that failed or were closed by the broker. */
  retries = 0
  /** Persistent sessions that were not present when their device reconnected. */
  lostSessions = 0
  readonly #processes: readonly ChildProcess[]

  constructor(connectedMax: number) {
    const length = Math.ceil(connectedMax / DEVICES_PER_PROCESS)
    this.#processes = Array.from({ length }, () => fork(join(import.meta.dirname, 'fleet-process.ts')))
  }

  /** Disconnects the present devices first. The same range always gives a device the same process. */
  connect(order: Omit<ConnectOrder, 'action'>): Promise<void> {
    const boundary = (i: number): number => Math.floor((order.count * i) / this.#processes.length)
    return this.#orderEach((i) => {
      return { ...order, action: 'connect', first: order.first + boundary(i), count: boundary(i + 1) - boundary(i) }
    })
  }

  order(order: Exclude<FleetOrder, ConnectOrder>): Promise<void> {
    return this.#orderEach(() => order)
  }

  close(): void {
    for (const child of this.#processes) child.kill()
  }

  async #orderEach(orderOf: (i: number) => FleetOrder): Promise<void> {
    const execute = async (child: ChildProcess, i: number): Promise<void> => {
      child.send(orderOf(i))
      const [report] = (await once(child, 'message')) as [FleetReport]
      this.retries += report.retries
      this.lostSessions += report.lostSessions
      if (report.failure !== undefined) throw new Error(report.failure)
    }
    await Promise.all(this.#processes.map(execute))
  }
}

export function topicsOf(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `devices/${first + i}/command`)
}

/**
 * Publishes a message of `round` to each topic at QoS 1, and resolves when all are acknowledged. Like any client, it
 * repeats the unacknowledged ones after a reconnect, unless `mayRepeat` is false.
 */
export async function publishRound(
  port: number,
  round: number,
  topics: readonly string[],
  { deadlineMs = PUBLISH_MS_MAX, mayRepeat = true } = {},
): Promise<void> {
  const payload = Buffer.alloc(PAYLOAD_BYTES, round)
  const unsent = topics.toReversed()
  const deadline = AbortSignal.timeout(deadlineMs)
  while (unsent.length > 0) {
    if (deadline.aborted) throw new Error(`${unsent.length} publishes were not acknowledged`)
    const inFlight = new Map<number, string>()
    const send = (id: number): void => {
      const topic = unsent.pop()
      if (topic === undefined) inFlight.delete(id)
      else {
        inFlight.set(id, topic)
        socket?.write(packet(0x32, text(topic), Buffer.of(id >> 8, id & 0xff), payload))
      }
      if (inFlight.size === 0) socket?.destroy()
    }
    const onPacket = (_type: number, buffer: Buffer, body: number): void => send(buffer.readUInt16BE(body))
    const socket = await connectMqtt({ port, clientId: 'publisher', onPacket }).catch(() => undefined)
    if (socket !== undefined) {
      deadline.addEventListener('abort', () => socket.destroy())
      for (let id = 1; id <= WINDOW; id += 1) send(id)
      await new Promise((closed) => socket.once('close', closed))
    }
    if (inFlight.size > 0 && !mayRepeat) throw new Error('the connection closed before a publish was acknowledged')
    unsent.push(...inFlight.values())
    if (unsent.length > 0) await sleep(100)
  }
}

// Devices that connect briefly, a few hundred at a time, so that their number is not limited by open files.
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import { connectMqtt, type MqttClientOptions, PUBLISH } from '../mqtt-socket.ts'
import { localAddressOf } from './device-addresses.ts'

export const BROADCAST_TOPIC = 'devices/all'
/** Enough for the broker to store many sessions with one sync. */
const CONNECTED_MAX = 400
const ATTEMPTS_MAX = 120
const RETRY_MS = 1_000
const RECEIVE_MS = 120_000
const DISCONNECT = Buffer.of(0xe0, 0)

/** Creates a persistent session with one QoS 1 subscription for each device. The devices use the ports in turn. */
export function createSessions(
  count: number,
  ports: readonly number[],
  filter: 'own' | 'broadcast',
  first = 0,
): Promise<void> {
  return forEachDevice(count, async (i) => {
    const number = first + i
    const subscription = { filter: filter === 'own' ? `devices/${number}/#` : BROADCAST_TOPIC, qos: 1 }
    await disconnect(await connectDevice(number, ports, { subscription }))
  })
}

/**
 * Resumes `sampleCount` sessions that are spread evenly over all `count`. Rejects unless each is present, and has the
 * messages of the first `rounds` rounds.
 */
export function checkSessions(
  { count, sampleCount, rounds }: { readonly count: number; readonly sampleCount: number; readonly rounds: number },
  ports: readonly number[],
): Promise<void> {
  const checkedCount = Math.min(count, sampleCount)
  return forEachDevice(checkedCount, async (i) => {
    const number = Math.floor((i * count) / checkedCount)
    const received = new Set<number>()
    let isPresent = false
    const socket = await connectDevice(number, ports, {
      onAccepted: (_socket, isSessionPresent) => {
        isPresent = isSessionPresent
      },
      onPacket: (type, buffer, body) => {
        // The first byte of the payload, which follows the topic and the packet id, is the round.
        if (type === PUBLISH) received.add(buffer.readUInt8(body + 4 + buffer.readUInt16BE(body)))
      },
    })

    try {
      if (!isPresent) throw new Error(`the session of device ${number} is not present`)
      await until(`device ${number} has ${rounds} messages`, () => received.size === rounds, RECEIVE_MS)
    } finally {
      await disconnect(socket)
    }
  })
}

async function forEachDevice(count: number, visit: (number: number) => Promise<void>): Promise<void> {
  let next = 0
  const visitInTurn = async (): Promise<void> => {
    while (next < count) {
      next += 1
      await visit(next - 1)
    }
  }
  await Promise.all(Array.from({ length: CONNECTED_MAX }, visitInTurn))
}

async function connectDevice(
  number: number,
  ports: readonly number[],
  options: Pick<MqttClientOptions, 'subscription' | 'onAccepted' | 'onPacket'>,
): Promise<Socket> {
  const device = { ...options, clientId: `device-${number}`, isPersistent: true, localAddress: localAddressOf(number) }
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await connectMqtt({ ...device, port: ports[(number + attempt - 1) % ports.length] ?? 0 })
    } catch (error) {
      if (attempt === ATTEMPTS_MAX) throw error
      await sleep(RETRY_MS)
    }
  }
}

async function disconnect(socket: Socket): Promise<void> {
  if (socket.destroyed) return
  socket.write(DISCONNECT)
  await once(socket, 'close').catch(() => undefined) // A reset ends the connection too.
}

// A child process of the devices benchmark. It holds the connections of some devices, which reconnect by themselves.
import type { Socket } from 'node:net'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import { connectMqtt, PUBLISH, packet, text } from '../mqtt-socket.ts'
import { localAddressOf } from './device-addresses.ts'

export interface ConnectOrder {
  readonly action: 'connect'
  /** Devices are numbered. */
  readonly first: number
  readonly count: number
  /** A device's number selects its first port. It tries the next after a failure. */
  readonly ports: readonly number[]
  readonly isPersistent: boolean
  /** `own` is `devices/NUMBER/#`, and `broadcast` is `devices/all`. */
  readonly filter: 'own' | 'broadcast' | 'none'
  /** The devices have not connected before. Otherwise a persistent session must be present. */
  readonly isNew: boolean
  /** Only a few hundred devices are connecting at a time. By default all connect at once. */
  readonly isPaced?: boolean
}

export type FleetOrder =
  | ConnectOrder
  /** Waits until every device is connected, and has received the messages of the first `rounds` rounds. */
  | { readonly action: 'receive'; readonly rounds: number }
  /** Each device publishes at QoS 1, and waits for the PUBACK. */
  | { readonly action: 'report' }
  | { readonly action: 'disconnect' }

export interface FleetReport {
  /** Connections that failed or were closed by the broker. */
  retries: number
  lostSessions: number
  failure?: string
}

interface Device {
  readonly number: number
  socket: Socket | undefined
  /** One bit for each round, which is the first byte of a payload. */
  received: number
}

/** As many connections are started in one turn, so that the process also reads responses. */
const STARTED_AT_ONCE = 100
const PACED_CONNECTING_MAX = 300
/** MQTT.js and Paho wait as long before their first retry. */
const RETRY_MS = 1_000
const DEADLINE_MS = 900_000

let devices: Device[] = []
/** The rounds of the devices that have disconnected. */
const receivedEarlier = new Map<number, number>()
let report: FleetReport = { retries: 0, lostSessions: 0 }
let connected = 0
let pubacks = 0

process.on('disconnect', () => process.exit())
process.on('message', (order: FleetOrder) => {
  void execute(order)
    .catch((error: unknown) => {
      report.failure = String(error)
    })
    .then(() => {
      process.send?.(report)
      report = { retries: 0, lostSessions: 0 }
    })
})

async function execute(order: FleetOrder): Promise<void> {
  if (order.action === 'connect') await connectAll(order)
  else if (order.action === 'receive') await receiveAll(2 ** order.rounds - 1)
  else if (order.action === 'report') await reportFromAll()
  else disconnectAll()
}

function disconnectAll(): void {
  for (const { number, socket, received } of devices) {
    receivedEarlier.set(number, received)
    socket?.removeAllListeners('close').resetAndDestroy()
  }
  devices = []
  connected = 0
}

async function connectAll(order: ConnectOrder): Promise<void> {
  disconnectAll()
  for (let number = order.first; number < order.first + order.count; number += 1) {
    const device = { number, socket: undefined, received: order.isNew ? 0 : (receivedEarlier.get(number) ?? 0) }
    devices.push(device)
    void stayConnected(device, order)
    if (number % STARTED_AT_ONCE !== 0) continue
    await nextTurn()
    if (order.isPaced === true)
      await until('further devices connect', () => devices.length - connected < PACED_CONNECTING_MAX, DEADLINE_MS)
  }
  await receiveAll(0)
}

async function stayConnected(device: Device, { ports, isPersistent, filter, isNew }: ConnectOrder): Promise<void> {
  const { number } = device
  const subscription = { filter: filter === 'own' ? `devices/${number}/#` : 'devices/all', qos: 1 }
  let hasSession = isPersistent && !isNew
  let isSubscribed = filter === 'none'
  for (let attempt = 0; ; attempt += 1) {
    const socket = await connectMqtt({
      port: ports[(number + attempt) % ports.length] ?? 0,
      clientId: `device-${number}`,
      isPersistent,
      localAddress: localAddressOf(number),
      ...(isSubscribed ? {} : { subscription }),
      onAccepted: (accepted, isSessionPresent) => {
        device.socket = accepted
        if (hasSession && !isSessionPresent) report.lostSessions += 1
      },
      onPacket: (type, buffer, body) => receive(device, type, buffer, body),
    }).catch(() => undefined)
    if (socket !== undefined) {
      hasSession = isPersistent
      isSubscribed = isPersistent
      connected += 1
      if (!socket.closed) await new Promise((closed) => socket.once('close', closed))
      connected -= 1
    }
    report.retries += 1
    await sleep(RETRY_MS)
  }
}

/** Every delivery has QoS 1. */
function receive(device: Device, type: number, buffer: Buffer, body: number): void {
  if (type !== PUBLISH) {
    pubacks += 1
    return
  }
  const id = body + 2 + buffer.readUInt16BE(body)
  device.received |= 1 << buffer.readUInt8(id + 2)
  device.socket?.write(Buffer.of(0x40, 2, buffer.readUInt8(id), buffer.readUInt8(id + 1)))
}

async function receiveAll(rounds: number): Promise<void> {
  const isDone = ({ received }: Device): boolean => (received & rounds) === rounds
  await until('', () => connected === devices.length && devices.every(isDone), DEADLINE_MS).catch((cause: unknown) => {
    const missing = devices.filter((device) => !isDone(device)).length
    throw new Error(`${devices.length - connected} devices are not connected, and ${missing} miss a message`, { cause })
  })
}

async function reportFromAll(): Promise<void> {
  pubacks = 0
  for (const { number, socket } of devices) socket?.write(packet(0x32, text(`reports/${number}`), Buffer.of(0, 1)))
  await until('every device has received its PUBACK', () => pubacks === devices.length, DEADLINE_MS)
}

// A child process of the devices benchmark, which holds a share of its clients.
import type { Socket } from 'node:net'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import { connectMqtt, packet, text } from './mqtt-socket.ts'

export interface FleetOrder {
  /**
   * `connect` drops all connections first. `publish` sends a message to each client, and waits for it. With `report`,
   * each client publishes one.
   */
  readonly action: 'connect' | 'publish' | 'report'
  readonly port: number
  readonly number: number
  readonly count: number
  readonly isPersistent: boolean
}

export interface FleetReport {
  readonly retries: number
  readonly failure?: string
}

const CLIENTS_PER_ADDRESS = 250
/** As many connections are started in one turn, so that the process also reads responses. */
const STARTED_AT_ONCE = 100
/** MQTT.js and Paho wait as long before their first retry. */
const RETRY_MS = 1_000
const DEADLINE_MS = 300_000
const ACTIONS = { connect: connectAll, publish: publishToAll, report: reportFromAll }

let sockets: Socket[] = []
let received = 0
let retries = 0

process.on('message', (order: FleetOrder) => {
  retries = 0
  received = 0
  ACTIONS[order.action](order).then(
    () => process.send?.({ retries } satisfies FleetReport),
    (error: unknown) => process.send?.({ retries, failure: String(error) } satisfies FleetReport),
  )
})

async function connectAll(order: FleetOrder): Promise<void> {
  for (const socket of sockets) socket.resetAndDestroy()
  const started: Promise<Socket>[] = []
  for (let i = 0; i < order.count; i += 1) {
    started.push(connectDevice(order, i))
    if (i % STARTED_AT_ONCE === 0) await nextTurn()
  }
  sockets = await Promise.all(started)
}

async function connectDevice({ port, number, isPersistent }: FleetOrder, i: number): Promise<Socket> {
  const address = Math.floor(i / CLIENTS_PER_ADDRESS)
  const localAddress = `127.${number + 1}.${address >> 7}.${(address & 127) + 1}`
  const subscription = { filter: `devices/${number}/${i}/#`, qos: 1 }
  const onPacket = (): void => {
    received += 1
  }
  const deadlineMs = performance.now() + DEADLINE_MS
  for (;;) {
    try {
      return await connectMqtt({
        port,
        clientId: `device-${number}-${i}`,
        isPersistent,
        localAddress,
        subscription,
        onPacket,
      })
    } catch (error) {
      if (performance.now() > deadlineMs) throw error
      retries += 1
      await sleep(RETRY_MS)
    }
  }
}

async function publishToAll({ port, number, count }: FleetOrder): Promise<void> {
  const publisher = await connectMqtt({ port, clientId: `publisher-${number}` })
  for (let i = 0; i < count; i += 1) publisher.write(packet(0x30, text(`devices/${number}/${i}/command`)))
  await until('every client has received its message', () => received === count, DEADLINE_MS)
}

async function reportFromAll({ number, count }: FleetOrder): Promise<void> {
  for (const [i, socket] of sockets.entries())
    socket.write(packet(0x32, text(`reports/${number}/${i}`), Buffer.of(0, 1)))
  await until('every client has received its PUBACK', () => received === count, DEADLINE_MS)
}

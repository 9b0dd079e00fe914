// Finds local ports for the nodes and servers that tests and scripts start.
import { createSocket } from 'node:dgram'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { DEFAULT_CLUSTER_PORT } from '@warren/rpc/client'

const FIRST_PORT = 10_000
/** The start of the ephemeral ports. An outgoing connection must not take the port of a node that is restarting. */
const FIRST_OUTGOING_PORT = firstOutgoingPort()
const PORT_COUNT = (FIRST_OUTGOING_PORT > FIRST_PORT + 1000 ? FIRST_OUTGOING_PORT : 32_000) - FIRST_PORT
const MANAGEMENT_PORT = 15_672
const METRICS_PORT = 15_692
/** `npm start` and nodes with default settings take these ports without a reservation. */
const DEFAULT_PORTS = [DEFAULT_CLUSTER_PORT, MANAGEMENT_PORT, METRICS_PORT]
const BLOCK_PORTS = 64
const BLOCK_COUNT = Math.floor(PORT_COUNT / BLOCK_PORTS)

/** The ports of this process's blocks that it has not returned yet. */
const reserved: number[] = []
let nextBlock = process.pid % BLOCK_COUNT

/**
 * Returns a free local port that no other call returns, in any process, while this process runs. A port therefore stays
 * free while its node starts or restarts. Throws once the running processes have reserved all `PORT_COUNT` ports.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = reserved.shift()
    if (port === undefined) await reserveBlock()
    else if (await canListen(port)) return port
  }
}

/** Returns the first of `count` consecutive ports, each with the guarantee of `freePort`. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    while (reserved.length < count) await reserveBlock()
    const ports = reserved.splice(0, count)
    const [first = 0] = ports
    const isRange = ports.every((port, index) => port === first + index)
    if (isRange && (await Promise.all(ports.map(canListen))).every(Boolean)) return first
  }
}

async function reserveBlock(): Promise<void> {
  for (let tries = 0; tries < BLOCK_COUNT; tries += 1) {
    const first = FIRST_PORT + nextBlock * BLOCK_PORTS
    nextBlock = (nextBlock + 1) % BLOCK_COUNT
    const ports = Array.from({ length: BLOCK_PORTS }, (_, index) => first + index)
    if (DEFAULT_PORTS.some((port) => ports.includes(port)) || !(await tryLock(first))) continue
    reserved.push(...ports)
    return
  }
  throw new Error(`no port from ${FIRST_PORT} to ${FIRST_PORT + PORT_COUNT - 1} is free`)
}

/** The lock of a block is a UDP socket on its first port. It leaves the TCP port free, and ends with the process. */
function tryLock(port: number): Promise<boolean> {
  return new Promise((answer) => {
    const socket = createSocket('udp4').unref()
    socket.once('error', () => socket.close(() => answer(false)))
    socket.bind(port, '127.0.0.1', () => answer(true))
  })
}

/**
 * Returns the first of `count` consecutive inter-node ports: RabbitMQ's, or lower ones if those are ephemeral or in
 * use.
 */
export async function freeClusterPorts(count: number): Promise<number> {
  for (let first = DEFAULT_CLUSTER_PORT; first > FIRST_PORT; first -= 1000) {
    const ports = Array.from({ length: count }, (_, index) => first + index)
    if (first + count > FIRST_OUTGOING_PORT || first === MANAGEMENT_PORT) continue
    if ((await Promise.all(ports.map(canListen))).every(Boolean)) return first
  }
  return DEFAULT_CLUSTER_PORT
}

function firstOutgoingPort(): number {
  try {
    return Number(readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/)[0])
  } catch {
    return 49_152 // The default of systems without this file.
  }
}

function canListen(port: number): Promise<boolean> {
  return new Promise((answer) => {
    const server = createServer()
    server.once('error', () => answer(false))
    server.listen(port, '127.0.0.1', () => server.close(() => answer(true)))
  })
}

/** Whether a local process listens on `port`. */
export function portTaken(port: number): Promise<boolean> {
  return new Promise((answer) => {
    const socket = connect({ port, host: '127.0.0.1' })
    socket.once('connect', () => {
      socket.destroy()
      answer(true)
    })
    socket.once('error', () => answer(false))
  })
}

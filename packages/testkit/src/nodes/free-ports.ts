// Finds local ports for the nodes and servers that tests and scripts start.
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { DEFAULT_CLUSTER_PORT } from '@warren/rpc/client'

const FIRST_PORT = 10_000
/** The start of the ephemeral ports. An outgoing connection must not take the port of a node that is restarting. */
const FIRST_OUTGOING_PORT = firstOutgoingPort()
const PORT_COUNT = (FIRST_OUTGOING_PORT > FIRST_PORT + 1000 ? FIRST_OUTGOING_PORT : 32_000) - FIRST_PORT
/** Concurrent test processes start their search at different ports. */
const PORTS_PER_PROCESS = 128
let nextPort = (process.pid * PORTS_PER_PROCESS) % PORT_COUNT

/** Returns a free local port, a different one on each call. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < PORT_COUNT; tries += 1) {
    const port = FIRST_PORT + nextPort
    nextPort = (nextPort + 1) % PORT_COUNT
    if (await canListen(port)) return port
  }
  throw new Error(`no port from ${FIRST_PORT} to ${FIRST_PORT + PORT_COUNT - 1} is free`)
}

const MANAGEMENT_PORT = 15_672 // RabbitMQ's default.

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

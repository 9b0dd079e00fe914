// Starts the floor (floor/node.ts) as a peer of the `messages` benchmark.
import { type ChildProcess, fork } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { System } from './systems.ts'

/** The rows whose messages are persistent, confirmed, within one frame, and stored on every node, and the connections. */
export const FLOOR_ROWS = [
  'persistent',
  'latency',
  'steady',
  'steady-quorum',
  'connections',
  'connections-bare',
  'quorum',
  'quorum-64k',
  'quorum-latency',
  'small-clients',
]

interface Ports {
  readonly peerPort: number
  readonly clientPort: number
}

export async function startFloor(nodes: 1 | 3): Promise<System> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-floor-'))
  const children: ChildProcess[] = []
  const ports: Ports[] = []
  while (ports.length < nodes) {
    const args = [join(folder, String(ports.length)), nodes, ...ports.map(({ peerPort }) => peerPort)]
    const child = fork(join(import.meta.dirname, 'floor/node.ts'), args.map(String))
    children.push(child)
    ports.push(await portsOf(child))
  }
  return {
    name: 'floor',
    uris: [0, 1, 2].map((i) => `amqp://guest:guest@127.0.0.1:${ports[i % nodes]?.clientPort}`),
    hasMirroredQueues: false,
    rows: FLOOR_ROWS,
    processIds: () => children.map(({ pid }) => pid),
    async stop() {
      for (const child of children) child.kill()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

function portsOf(child: ChildProcess): Promise<Ports> {
  return new Promise((resolve, reject) => {
    child.once('message', (ports) => resolve(ports as Ports))
    child.once('exit', (code) => reject(new Error(`a node of the floor exited with ${code} while starting`)))
  })
}

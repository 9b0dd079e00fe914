/** The program of an I/O thread. An uncaught error ends it, and the main thread then stops the node. */
import { parentPort, workerData } from 'node:worker_threads'
import type { WorkerSettings } from './io-thread.ts'
import { RelayServer } from './relay-server.ts'
import type { RingWriter } from './ring.ts'
import { ThreadHeap } from './thread-heap.ts'

const { end, inputWindow, blockedMs, heapBytes }: WorkerSettings = workerData
const heap = new ThreadHeap(heapBytes)

/** LINK-2. The time is not this thread's load, although its event loop counts it as active. */
function block(writer: RingWriter): void {
  const startMs = performance.now()
  writer.waitForSpace()
  blockedMs[0] = (blockedMs[0] ?? 0) + performance.now() - startMs
}

// Records are published after all sockets of an iteration have been read.
const server = new RelayServer(end, { later: setImmediate, block }, inputWindow, {
  allocated: (bytes) => heap.allocated(bytes),
  collect: () => heap.collectIfDue(),
  stopped: () => setImmediate(process.exit),
})
parentPort?.on('message', () => undefined) // A wait for the ring does not keep the thread alive.
// A later import could fail for lack of a file descriptor, and would then stop a node that serves clients.
await import('../web-socket/web-socket-acceptor.ts')
server.link.post({ kind: 'started' })
server.link.listen()

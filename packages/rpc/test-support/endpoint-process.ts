/**
 * A process with one endpoint, with TLS when WARREN_TEST_TLS is set, that echoes every batch and takes its time for a command; driven by
 * peer-process.test.ts over its IPC channel.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '@warren/cluster'
import { tlsIdentity } from '@warren/testkit/certificates'
import type { ControlHandler } from '../src/control/control-handler.ts'
import { batchOf, heartbeat, openNode } from './endpoints.ts'

/** Longer than a peer may be silent. */
const COMMAND_MS = 2500

const handler: ControlHandler = {
  async execute(_request, emitRow) {
    emitRow('begun')
    await sleep(COMMAND_MS)
    return { kind: 'ok', value: 'done' }
  },
}
const tls = process.env['WARREN_TEST_TLS'] === undefined ? {} : { tls: tlsIdentity() }
const detectsSilence = !process.argv.includes('--long-keepalive')
const node = await openNode('child', { handler, detectsSilence, ...tls })
node.endpoint.data.listener = {
  onBatch: (peer, batch) => void node.endpoint.data.send(peer, batchOf(batch)),
  onUp() {},
  onDown() {},
  onWritable() {},
}
process.on('message', (peer: Peer) => {
  node.endpoint.control.setPeers([peer])
  setInterval(() => node.endpoint.control.send(peer.id, heartbeat(1)), 50)
})
process.on('disconnect', () => process.exit(0))
process.send?.(node.peer)

/** One embedded node, for tests that need its runtime. */
import { randomBytes } from 'node:crypto'
import { onTestFinished } from 'vitest'
import type { BrokerOptions } from '../src/embedded/api.ts'
import { EmbeddedNode } from '../src/embedded/embedded-node.ts'

export const NODE_NAME = 'warren1@127.0.0.1'

export async function bootNode(options: BrokerOptions): Promise<EmbeddedNode> {
  const ports = { amqp: 0, http: 'none', cluster: 0, protocols: {} } as const
  const node = new EmbeddedNode(
    options,
    { name: NODE_NAME, directory: options.directory ?? '/', ports },
    randomBytes(32),
  )
  onTestFinished(() => node.stop())
  await node.boot(undefined)
  await node.awaitClients()
  return node
}

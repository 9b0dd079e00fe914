// The clusters and node groups that the capacity benchmark compares.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Authority } from '@warren/testkit/certificates'
import { childProcessIds, freePort, freePortRange, LocalNode, startCluster } from '@warren/testkit/nodes'

export interface System {
  /** One for each node. */
  readonly processIds: readonly number[]
  readonly uris: readonly string[]
  readonly tlsUris: readonly string[]
  close(): Promise<unknown>
}

/** Separate nodes, without TLS. */
export async function startSeparateNodes(count: number): Promise<System> {
  const { nodes, close } = await startCluster(count, { joined: true })
  const processIds = nodes.flatMap(({ processId }) => processId ?? [])
  return { processIds, uris: nodes.map(({ uri }) => uri), tlsUris: [], close }
}

/** The data is in the folder of `authority`, which has issued the certificate `server`. */
export async function startGroup(nodesPerMachine: number, authority: Authority): Promise<System> {
  const folder = join(authority.folder, `group${nodesPerMachine}`)
  const tlsPort = await freePort()
  const settings = [
    `listeners.ssl.default = 127.0.0.1:${tlsPort}`,
    `ssl_options.certfile = ${authority.file('server')}`,
    `ssl_options.keyfile = ${authority.file('server-key')}`,
  ]
  writeFileSync(`${folder}.conf`, settings.join('\n'))
  const node = new LocalNode({
    name: `group${nodesPerMachine}@localhost`,
    folder,
    cookieFile: `${folder}.cookie`,
    amqpPort: await freePort(),
    clusterPort: await freePortRange(nodesPerMachine),
    nodesPerMachine,
    flags: ['--config', `${folder}.conf`],
  })
  node.start()
  await node.ready()
  const first = node.processId ?? 0
  return {
    processIds: [first, ...childProcessIds(first)],
    uris: [node.uri],
    tlsUris: [`amqps://guest:guest@localhost:${tlsPort}`],
    close: () => node.stop(),
  }
}

// One Warren node with its HTTP API, for the comparison.
import { dirname } from 'node:path'
import { freePort, startCluster } from '@warren/testkit/nodes'
import type { HttpTarget } from './play.ts'

export async function warrenTarget(): Promise<{ readonly target: HttpTarget; readonly close: () => Promise<void> }> {
  const httpPort = await freePort()
  const flags = ['--http-host', '127.0.0.1', '--http-port', String(httpPort)]
  const cluster = await startCluster(1, { joined: false, flags })
  const { name, options } = cluster.node(1)
  const url = `http://127.0.0.1:${httpPort}`
  const target = {
    name: 'Warren',
    url,
    node: name,
    amqpPort: options.amqpPort,
    folder: dirname(options.folder),
    statisticsMs: 0,
  }
  return { target, close: () => cluster.close() }
}

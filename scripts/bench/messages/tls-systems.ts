// One node of each broker, with a TLS listener beside the plain one.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import type { System } from './systems.ts'

/** Returns both brokers with TLS, then the same processes without. */
export async function startTlsSystems(isAgainstRabbitmq: boolean): Promise<System[]> {
  const authority = new Authority()
  authority.issue('server')
  const settings = (port: number): readonly string[] => [
    ...[`listeners.ssl.default = 127.0.0.1:${port}`, `ssl_options.cacertfile = ${authority.file('ca')}`],
    ...[`ssl_options.certfile = ${authority.file('server')}`, `ssl_options.keyfile = ${authority.file('server-key')}`],
    '',
  ]
  const port = await freePort()
  const file = join(authority.folder, 'node.conf')
  writeFileSync(file, settings(port).join('\n'))
  const cluster = await startCluster(1, { joined: false, flags: ['--config', file] })
  const ours = {
    plainUri: cluster.node(1).uri,
    port,
    authority: authority.file('ca'),
    processIds: () => [cluster.node(1).processId],
  }
  const stop = async (): Promise<void> => {
    await cluster.close()
    authority.remove()
  }
  if (!isAgainstRabbitmq) return [secured('Warren, TLS', ours, stop), plain('Warren', ours)]
  const theirPort = await freePort()
  const other = await startRabbitmqCluster('bench', 1, settings(theirPort))
  const theirs = {
    plainUri: other.first.uri,
    port: theirPort,
    authority: authority.file('ca'),
    processIds: () => [other.first.processId],
  }
  return [
    secured('Warren, TLS', ours, stop),
    secured('RabbitMQ, TLS', theirs, () => other.stop()),
    ...[plain('Warren', ours), plain('RabbitMQ', theirs)],
  ]
}

interface Node extends Pick<System, 'processIds'> {
  readonly plainUri: string
  readonly port: number
  readonly authority: string
}

function secured(name: string, { plainUri, port, authority, processIds }: Node, stop: () => Promise<void>): System {
  const uri = `amqps://guest:guest@localhost:${port}`
  return { name, uris: [uri, uri, uri], plainUri, authority, processIds, hasMirroredQueues: false, stop }
}

function plain(name: string, { plainUri, processIds }: Node): System {
  return {
    name,
    uris: [plainUri, plainUri, plainUri],
    processIds,
    hasMirroredQueues: false,
    stop: async () => undefined,
  }
}

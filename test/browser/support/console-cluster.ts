/** A cluster that serves the console, with an API client for test setup. */

import { type LocalNode, type ProcessCluster, startCluster } from '@warren/testkit/nodes'

export interface ConsoleCluster {
  readonly cluster: ProcessCluster
  /** The console's URL on each node. */
  readonly bases: readonly string[]
  /** Throws unless the response is successful. */
  api(method: string, path: string, body?: unknown): Promise<unknown>
}

export async function startConsole(
  count: number,
  flags: readonly string[] = [],
  sites: readonly string[] = [],
): Promise<ConsoleCluster> {
  const http = ['--http-host', '127.0.0.1', '--http-port', '0']
  const cluster = await startCluster(count, {
    joined: true,
    flags: [...http, ...flags],
    siteOf: (number) => sites[number - 1],
  })
  const bases = await Promise.all(cluster.nodes.map(consoleUrl))
  const api = async (method: string, path: string, body?: unknown): Promise<unknown> => {
    const response = await fetch(`${bases[0]}api/${path}`, {
      method,
      headers: { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    const text = await response.text()
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    return text === '' ? undefined : JSON.parse(text)
  }
  return { cluster, bases, api }
}

/** The port can change whenever the node's application restarts. */
export async function consoleUrl(node: LocalNode): Promise<string> {
  const status = JSON.parse(await node.mustCtl('status', '--formatter', 'json')) as {
    readonly listeners: readonly { readonly protocol: string; readonly port: number }[]
  }
  return `http://127.0.0.1:${status.listeners.find(({ protocol }) => protocol === 'http')?.port}/`
}

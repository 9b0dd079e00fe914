// A cluster whose nodes all serve the HTTP API.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type LocalNode, localNodes, nodeNumber, type ProtocolName } from '../nodes/index.ts'

export interface ApiCluster {
  /** A folder for the test's files. It is removed with the cluster. */
  readonly folder: string
  /** Node numbers start at 1. */
  node(number: number): LocalNode
  httpPort(number: number): number
  /** `path` is relative to /api. `user` defaults to `guest`, and its password is its name. */
  fetch(
    via: number,
    path: string,
    request?: { readonly method?: string; readonly body?: unknown; readonly user?: string },
  ): Promise<Response>
  ask(via: number, path: string, method?: string, body?: unknown): Promise<{ status: number; value: unknown }>
  close(): Promise<void>
}

export async function startApiCluster(
  count: number,
  flags: readonly string[] = [],
  protocols: readonly ProtocolName[] = [],
): Promise<ApiCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-api-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const ports: number[] = []
  for (let i = 0; i < count; i += 1) ports.push(await freePort())
  const made = ports.map((port) =>
    localNodes(count, folder, ['--http-host', '127.0.0.1', '--http-port', String(port), ...flags], protocols),
  )
  const nodes = (await Promise.all(made)).flatMap((all, index) => all[index] ?? [])
  const close = async (): Promise<void> => {
    await Promise.all(nodes.map((node) => node.kill()))
    rmSync(folder, { recursive: true, force: true })
  }
  const node = (number: number): LocalNode => nodeNumber(nodes, number)
  const send: ApiCluster['fetch'] = (via, path, { method = 'GET', body, user = 'guest' } = {}) =>
    fetch(`http://127.0.0.1:${ports[via - 1]}/api${path}`, {
      method,
      headers: { authorization: `Basic ${Buffer.from(`${user}:${user}`).toString('base64')}` },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
  try {
    for (const each of nodes) each.start()
    await Promise.all(nodes.map((each) => each.ready()))
    for (const each of nodes.slice(1)) await each.join(node(1))
  } catch (error) {
    await close()
    throw error
  }
  return {
    folder,
    node,
    close,
    fetch: send,
    httpPort: (number) => nodeNumber(ports, number),
    async ask(via, path, method = 'GET', body) {
      const response = await send(via, path, { method, body })
      const text = await response.text()
      return { status: response.status, value: text === '' ? undefined : JSON.parse(text) }
    },
  }
}

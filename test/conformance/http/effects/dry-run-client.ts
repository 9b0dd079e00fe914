import type { BrokerNode } from '@warren/server'

/** Sends a request plainly, as a dry run, or with a confirmation. The user's password is the same as the name. */
export function dryRunClient(node: BrokerNode, user = 'guest') {
  const send = async (method: string, path: string, body?: unknown, headers = {}) => {
    const response = await fetch(`${node.httpUrl}/api${path}`, {
      method,
      headers: { authorization: `Basic ${btoa(`${user}:${user}`)}`, ...headers },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    })
    const text = await response.text()
    return { status: response.status, json: text === '' ? undefined : JSON.parse(text) }
  }
  const must = async (method: string, path: string, body?: unknown) => {
    const { status, json } = await send(method, path, body)
    if (status >= 300) throw new Error(`${method} ${path} failed with ${status}: ${JSON.stringify(json)}`)
    return json
  }
  return {
    send,
    must,
    dryRun: (method: string, path: string, body?: unknown) => must(method, `/dry-run${path}`, body),
    confirmed: ({ confirmation }: { confirmation: string }, method: string, path: string, body?: unknown) =>
      send(method, `/confirmed${path}`, body, { 'x-warren-confirmation': confirmation }),
  }
}

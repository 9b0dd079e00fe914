// The clients with which the recorder fills a cluster, and with which the test reads it.
import type { ConfirmChannel, ConsumeMessage, Options } from 'amqplib'
import type { IClientOptions } from 'mqtt'
import { open } from '../clients/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import { StreamClient } from '../streams/index.ts'
import type { Definition } from './manifest.ts'

/** MQTT 5: the session does not expire. */
const NEVER_EXPIRES = 0xffff_ffff
const PREFETCH = 1000
/** The stored fields of an entry of the history. */
const CHANGE_COLUMNS = [
  ...['time', 'node', 'action', 'kind', 'vhost', 'name', 'related', 'detail', 'temporary', 'outcome', 'error'],
  ...['losing_side', 'cause', 'messages', 'user', 'protocol', 'address', 'connection', 'client'],
]

export async function withChannelOf<Value>(
  node: LocalNode,
  vhost: string,
  work: (channel: ConfirmChannel) => Promise<Value>,
): Promise<Value> {
  const connection = await open(`${node.uri}/${encodeURIComponent(vhost)}`)
  try {
    const channel = await connection.createConfirmChannel()
    channel.on('error', () => undefined) // The call that caused the error rejects.
    const value = await work(channel)
    await channel.close() // Otherwise amqplib sends connection.close before the channel's last frames.
    return value
  } finally {
    await connection.close()
  }
}

/** Consumes until at least `count` messages have arrived, and acknowledges none. */
export async function receive(
  channel: ConfirmChannel,
  queue: string,
  count: number,
  options: Options.Consume = {},
): Promise<readonly ConsumeMessage[]> {
  const messages: ConsumeMessage[] = []
  await channel.prefetch(PREFETCH)
  await channel.consume(queue, (message) => message && messages.push(message), options)
  await until(`${queue} delivers ${count} messages`, () => messages.length >= count)
  return messages
}

export async function withStreamClient(node: LocalNode, work: (client: StreamClient) => Promise<void>): Promise<void> {
  const client = StreamClient.connect(node.port('stream'))
  try {
    await client.logIn()
    await work(client)
  } finally {
    client.destroy()
  }
}

/** With a client id, the session is persistent. */
export function mqttOptions(node: LocalNode, clientId?: string): IClientOptions {
  const address = { host: '127.0.0.1', port: node.port('mqtt'), protocolVersion: 5, reconnectPeriod: 0 } as const
  if (clientId === undefined) return address
  return { ...address, clientId, clean: false, properties: { sessionExpiryInterval: NEVER_EXPIRES } }
}

/** Calls the HTTP API as `guest`, and throws unless it succeeds. Each element of `path` is encoded. */
export async function callApi(port: number, method: string, path: readonly string[], body?: unknown): Promise<unknown> {
  const route = path.map(encodeURIComponent).join('/')
  const response = await fetch(`http://127.0.0.1:${port}/api/${route}`, {
    method,
    headers: { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(`${method} ${route}: ${response.status} ${text}`)
  return text === '' ? undefined : JSON.parse(text)
}

/** The whole history of changes, as this node has it. */
export async function listChanges(node: LocalNode): Promise<readonly Definition[]> {
  return JSON.parse(await node.mustCtl('list_changes', ...CHANGE_COLUMNS, '--limit', '10000', '--formatter', 'json'))
}

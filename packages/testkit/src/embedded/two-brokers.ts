// Two independent in-process brokers, for tests of shovels, federation and migration.

import type { Broker, BrokerOptions } from '@warren/server'
import { startBroker } from '@warren/server'
import { type ConfirmChannel, connect, type GetMessage } from 'amqplib'
import { until } from '../nodes/index.ts'

export type Facts = Readonly<Record<string, unknown>>

export interface TwoBrokers {
  readonly here: Broker
  readonly there: Broker
  /** Calls the HTTP API of `here`. `path` is relative to /api. */
  ask(
    method: string,
    path: string,
    body?: unknown,
    login?: string,
  ): Promise<{ readonly status: number; readonly value: unknown }>
  close(): Promise<void>
}

export async function startTwoBrokers(settings: NonNullable<BrokerOptions['settings']> = {}): Promise<TwoBrokers> {
  const here = await startBroker({ http: true })
  const there = await startBroker({ settings })
  return {
    here,
    there,
    async ask(method, path, body, login = 'guest:guest') {
      const response = await fetch(`${here.httpUrl}/api${path}`, {
        method,
        headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}` },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      })
      const text = await response.text()
      return { status: response.status, value: text === '' ? undefined : JSON.parse(text) }
    },
    async close() {
      await here.stop()
      await there.stop()
    },
  }
}

export async function withChannel<Value>(
  { url }: Pick<Broker, 'url'>,
  work: (channel: ConfirmChannel) => Promise<Value>,
): Promise<Value> {
  const client = await connect(url)
  try {
    const channel = await client.createConfirmChannel()
    channel.on('error', () => undefined) // The call that caused the error rejects.
    return await work(channel)
  } finally {
    await client.close()
  }
}

/** Waits for the next message of the queue. */
export async function take(channel: ConfirmChannel, queue: string): Promise<GetMessage> {
  for (;;) {
    const found: GetMessage[] = []
    await until(`a message is in ${queue}`, async () => {
      const message = await channel.get(queue, { noAck: true })
      if (message !== false) found.push(message)
      return message !== false
    })
    for (const message of found) return message
  }
}

/** An AMQP 0-9-1 client of a broker with a scripted metadata service. */

import { fake } from '@warren/fakes'
import { startBroker } from '../../session/test-support/scripted-broker.ts'
import { AMQP_0_9_1 } from '../src/index.ts'
import { type LoginOptions, TestClient } from './test-client.ts'
import { TestTransport } from './test-transport.ts'

export const CLOSE_FIELDS = { replyCode: 200, replyText: '', classId: 0, methodId: 0 }
export const QOS = { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 0, global: false }

/** The client has sent nothing. */
export async function connectScripted(config = {}) {
  const node = await startBroker({ config })
  const transport = new TestTransport(node.time)
  const quiet = async () => {
    node.run()
    client.read()
  }
  const client = new TestClient(fake({ quiet }), AMQP_0_9_1.accept(transport, node.broker), transport)
  return { ...node, client, transport, inputBytes: () => node.broker.memory.shares.input.bytes }
}

/** The client has opened channel 1. */
export async function openScriptedChannel(config = {}, login: LoginOptions = {}) {
  const connected = await connectScripted(config)
  await connected.client.logIn(login)
  await connected.client.channel()
  return connected
}

export function rawFrame(type: number, channel: number, payload: readonly number[]): Buffer {
  return Buffer.from([type, 0, channel, 0, 0, 0, payload.length, ...payload, 0xce])
}

/** RabbitMQ's incoming message interceptors, which stamp messages as they are published. All are off by default. */
import { type Stamp, stampContent, stringValue } from '@warren/amqp10-codec'
import { longstr } from '@warren/codec'
import type { BrokerContext } from '../node/broker-context.ts'

export const CLIENT_ID = 'x-opt-mqtt-client-id'

type InterceptorContext = Pick<BrokerContext, 'config' | 'clock' | 'metadata' | 'nodeId'>

/** An MQTT client, or any other publisher. An impersonator, such as a shovel, may pass on a client id. */
export type MessageOrigin = { readonly clientId: string } | { readonly isImpersonator: boolean }

/** Returns a copy of the content with the configured stamps, or undefined if it does not change. */
export function interceptIncoming(
  { config, clock, metadata, nodeId }: InterceptorContext,
  origin: MessageOrigin,
  source: Buffer,
  start: number,
  end: number,
): Buffer | undefined {
  if (config.incomingInterceptors === undefined) return undefined
  const { timestamp, routingNode, stampsClientId } = config.incomingInterceptors
  const nowMs = Math.floor(clock.wallMs())
  const nodeName = metadata.current.member(nodeId)?.name ?? ''
  const added: Stamp[] = []
  if (timestamp !== undefined) added.push(timeStamp(nowMs, timestamp.overwrites))
  if (routingNode !== undefined) added.push(textStamp('x-routed-by', nodeName, routingNode.overwrites))
  if (stampsClientId && 'clientId' in origin) added.push(textStamp(CLIENT_ID, origin.clientId, true))
  return stampContent(source, start, end, {
    added,
    removed: stampsClientId && 'isImpersonator' in origin && !origin.isImpersonator ? [CLIENT_ID] : [],
    timestamp: timestamp && { seconds: Math.floor(nowMs / 1000), overwrites: timestamp.overwrites },
  })
}

function timeStamp(ms: number, overwrites: boolean): Stamp {
  return {
    header: { name: 'timestamp_in_ms', value: { type: 'long', value: ms } },
    annotation: { name: 'x-opt-rabbitmq-received-time', value: { type: 'timestamp', value: ms } },
    overwrites,
  }
}

function textStamp(name: string, text: string, overwrites: boolean): Stamp {
  return { header: { name, value: longstr(text) }, annotation: { name, value: stringValue(text) }, overwrites }
}

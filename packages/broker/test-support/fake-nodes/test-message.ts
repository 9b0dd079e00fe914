/** Builds single messages for tests that need no cluster, and reads their bodies. */
import { type BasicProperties, ByteWriter, copyBody, encodeContent, type PlainTable, plainToTable } from '@warren/codec'
import { MessageRef } from '@warren/kernel'
import { takeContent } from '../../src/take-content.ts'

export interface MessageOptions extends Omit<BasicProperties, 'headers'> {
  readonly exchange?: string
  readonly routingKey?: string
  readonly headers?: PlainTable
}

/** The message is persistent unless `deliveryMode` is 1. */
export function messageOf(body: string | Buffer, options: MessageOptions = {}): MessageRef {
  const { exchange = '', routingKey = '', headers, ...others } = options
  const properties = { deliveryMode: 2, ...others, ...(headers && { headers: plainToTable(headers) }) }
  const writer = new ByteWriter()
  encodeContent({ exchange, routingKey, properties, body: Buffer.from(body) }, writer)
  const message = new MessageRef()
  takeContent(message, writer.toBuffer(), 0, writer.length)
  return message
}

export function bodyOf({
  source,
  contentStart,
  contentEnd,
}: Pick<MessageRef, 'source' | 'contentStart' | 'contentEnd'>) {
  return copyBody(source, contentStart, contentEnd).toString('latin1')
}

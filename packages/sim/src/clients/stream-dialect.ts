/** The stream protocol's dialect. It has no exchanges, so the topic is the name of a stream. */
import { ByteWriter } from '@warren/codec'
import { Code, DEFAULT_STREAM_PROTOCOL_CONFIG, Key, RESPONSE_BIT, streamProtocol } from '@warren/stream-protocol'
import { PASSWORD } from './amqp-client.ts'
import type { Dialect, Login } from './dialect.ts'

const VERSION = 1
const CORRELATION_ID = uint(1, 4)
/** Of the connection's only publisher or subscription. */
const ID = uint(0, 1)
const OFFSET_FIRST = uint(1, 2)
/** The start of an AMQP 1.0 data section whose size takes four bytes. */
const DATA_SECTION = Buffer.of(0x00, 0x53, 0x75, 0xb0)
/** More chunks than a run publishes. */
const CREDIT = uint(10_000, 2)

export const STREAM_DIALECT: Dialect = {
  protocol: streamProtocol(DEFAULT_STREAM_PROTOCOL_CONFIG),
  logIn: (login) => [...open(login), frame(Key.declarePublisher, CORRELATION_ID, ID, string(''), string(login.topic))],
  unansweredStep: 1,
  publish: (_topic, body, number) =>
    frame(Key.publish, ID, uint(1, 4), uint(number + 1, 8), sized(DATA_SECTION, sized(Buffer.from(body)))),
  close: frame(Key.close, CORRELATION_ID, uint(Code.ok, 2), string('')),
  subscription: {
    steps: (login) => [
      ...open(login),
      frame(Key.subscribe, CORRELATION_ID, ID, string(login.topic), OFFSET_FIRST, CREDIT, uint(0, 4)),
    ],
    refusals: Object.values(Code)
      .filter((code) => code !== Code.ok)
      .map((code) => frame(Key.subscribe | RESPONSE_BIT, CORRELATION_ID, uint(code, 2)).toString('latin1')),
    cancel: (stream) => frame(Key.metadataUpdate, uint(Code.streamNotAvailable, 2), string(stream)).toString('latin1'),
  },
}

function open({ user, vhost }: Login): readonly Buffer[] {
  return [
    frame(Key.saslAuthenticate, CORRELATION_ID, string('PLAIN'), sized(Buffer.from(`\0${user}\0${PASSWORD}`))),
    frame(Key.tune, uint(0, 4), uint(0, 4)),
    frame(Key.open, CORRELATION_ID, string(vhost)),
  ]
}

function uint(value: number, bytes: number): Buffer {
  const writer = new ByteWriter(8)
  writer.u64(value)
  return writer.toBuffer().subarray(-bytes)
}

function string(value: string): Buffer {
  return Buffer.concat([uint(value.length, 2), Buffer.from(value)])
}

function sized(...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts)
  return Buffer.concat([uint(body.length, 4), body])
}

function frame(key: number, ...fields: readonly Buffer[]): Buffer {
  return sized(uint(key, 2), uint(VERSION, 2), ...fields)
}

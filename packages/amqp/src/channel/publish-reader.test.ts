import { copyBody, FrameScanner } from '@warren/codec'
import { expect, test } from 'vitest'
import { openScripted } from '../../../session/test-support/scripted-node.ts'
import { publishFrames } from '../../test-support/test-client.ts'
import { PublishReader } from './publish-reader.ts'

function start() {
  const { node, client, account } = openScripted()
  const { buffers } = node.context.directory.messageLog
  const published: { memory: ArrayBufferLike; body: string }[] = []
  const publish = (source, from, _bits, end) =>
    published.push({ memory: source.buffer, body: copyBody(source, from, end).toString() })
  const reader = new PublishReader(client.session, { admitBody: () => true, publish }, buffers)
  const scanner = new FrameScanner(131_072)
  const receive = (bytes: Buffer) => {
    scanner.feed(bytes, bytes.length)
    while (scanner.next() !== 0) {
      if (reader.awaitsContent) reader.content(scanner)
      else reader.begin(scanner)
    }
  }
  const receiveInTwoReads = (body: string, between = () => {}) => {
    const frames = publishFrames(1, 'q', body)
    receive(frames.subarray(0, -1))
    between()
    receive(frames.subarray(-1))
  }
  return { node, account, reader, published, receiveInTwoReads }
}

test('a shortage of cache memory does not discard an incomplete message', () => {
  const { reader, published, receiveInTwoReads } = start()

  receiveInTwoReads('body', () => reader.reclaim())

  expect(published).toMatchObject([{ body: 'body' }])
})

test('the assembly buffer is charged as a cache until the channel closes, also after it was reclaimed', () => {
  const { reader, account, receiveInTwoReads } = start()
  receiveInTwoReads('body')
  reader.reclaim()
  account.hold(reader, 0) // The node ends the charge of a cache that it reclaims.
  const otherBytes = account.bytesOf('cache')

  receiveInTwoReads('body')
  expect(account.bytesOf('cache')).toBeGreaterThan(otherBytes)

  reader.abandon()
  expect(account.bytesOf('cache')).toBe(otherBytes)
})

test('the memory of a large message returns to the pool after its publish', () => {
  const { published, receiveInTwoReads } = start()

  for (const letter of 'ab') receiveInTwoReads(letter.repeat(600_000))

  expect(published[1].memory === published[0].memory).toBe(true)
})

test('an alarm that begins during a message blocks the connection at its next frame', () => {
  const { node, receiveInTwoReads } = start()

  receiveInTwoReads('body', () => node.context.alarms.set('disk', true))

  expect(node.run()).toEqual(['blocked: low on disk'])
})

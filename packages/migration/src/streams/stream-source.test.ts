import { crc32 } from 'node:zlib'
import { ChunkBuilder, chunkDeliveredBytes } from '@warren/codec'
import { streamFrame, u8, u16, u32 } from '@warren/testkit/streams'
import { afterEach, expect, test, vi } from 'vitest'
import { StreamSource } from './stream-source.ts'

const [SUBSCRIBE, UNSUBSCRIBE, AUTHENTICATE, TUNE, STATS] = [7, 12, 19, 20, 28]

afterEach(() => void vi.useRealTimers())

/** Accepts every request, and sends `late` just before its response to Unsubscribe. */
function slowServer(late: Buffer) {
  const dial = (_address, sink) => {
    const send = (bytes: Buffer) => sink.received(bytes, bytes.length)
    const write = (frame: Buffer) => {
      const key = frame.readUInt16BE(4)
      if (key === UNSUBSCRIBE) send(late)
      if (key !== TUNE) send(streamFrame(key | 0x8000, [u32(0), u16(1)]))
      if (key === AUTHENTICATE) send(streamFrame('tune', [u32(0), u32(0)]))
    }
    return { write, pause() {}, resume() {}, destroy() {} }
  }
  return { dial }
}

test('a last chunk that arrives late is not taken for an empty stream', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  const builder = new ChunkBuilder()
  builder.addMessage(Buffer.from('m'), 0, 1)
  const chunk = builder.seal({ epoch: 1, firstIndex: 0, firstOffset: 41, timeMs: 0 }, crc32)
  const delivery = streamFrame('deliver', [u8(0), chunk.subarray(0, chunkDeliveredBytes(chunk))])
  const endAfter = async (late: Buffer) => {
    const end = (await StreamSource.open(slowServer(late), { vhost: '/', mechanisms: ['PLAIN'] })).end('s')
    await vi.advanceTimersByTimeAsync(4_000)
    return end
  }
  expect([await endAfter(delivery), await endAfter(Buffer.alloc(0))]).toEqual([42, 0])
})

test('a release that lacks StreamStats is not sent that command', async () => {
  const builder = new ChunkBuilder()
  builder.addMessage(Buffer.from('m'), 0, 1)
  const chunk = builder.seal({ epoch: 1, firstIndex: 0, firstOffset: 41, timeMs: 0 }, crc32)
  const dial = (_address, sink) => {
    const send = (bytes: Buffer) => sink.received(bytes, bytes.length)
    const write = (frame: Buffer) => {
      const key = frame.readUInt16BE(4)
      if (key === STATS) return sink.closed('connection closed by the broker')
      if (key !== TUNE) send(streamFrame(key | 0x8000, [u32(0), u16(1), u32(1), 'version', '3.10.8']))
      if (key === AUTHENTICATE) send(streamFrame('tune', [u32(0), u32(0)]))
      if (key === SUBSCRIBE) send(streamFrame('deliver', [u8(0), chunk.subarray(0, chunkDeliveredBytes(chunk))]))
    }
    return { write, pause() {}, resume() {}, destroy() {} }
  }
  expect(await (await StreamSource.open({ dial }, { vhost: '/', mechanisms: ['PLAIN'] })).bounds('s')).toEqual({
    first: 41,
    lastChunk: 41,
  })
})

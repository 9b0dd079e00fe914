/** Checks the hand-written transfer, disposition and flow against rhea, and the framing against any split of the input. */

import { Reader } from '@warren/amqp10-codec'
import { NodeMemory } from '@warren/resources'
import * as fc from 'fast-check'
import rheaFrames from 'rhea/lib/frames.js'
import rheaMessage from 'rhea/lib/message.js'
import { expect, test } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { ABSENT, Disposition, Flow, Transfer } from './delivery-frames.ts'
import { Amqp10FrameReader } from './frame-reader.ts'
import { Amqp10FrameWriter } from './frame-writer.ts'
import { Code } from './performatives.ts'

const UINT = fc.oneof(fc.constantFrom(0, 255, 256, 0xffffffff), fc.nat(300), fc.integer({ min: 0, max: 0xffffffff }))
const CHANNEL = fc.nat(65_535)
const OUTCOME = fc.constantFrom('accepted', 'released', 'rejected', 'modified')
const optional = (arbitrary) => fc.option(arbitrary, { nil: undefined })
const FLAG = optional(fc.boolean())

function readerOf(name, fields, payload = undefined) {
  const frame = rheaFrames.write_frame(rheaFrames.amqp_frame(0, rheaFrames[name](fields), payload))
  const reader = new Reader().reset(frame, 8)
  expect(reader.descriptor()).toBe(Code[name])
  return reader
}

function written(write, frameBytesMax = 4_096) {
  const output = {
    buffer: Buffer.alloc(3),
    offset: 3,
    reserve(bytes) {
      if (output.offset + bytes > output.buffer.length)
        output.buffer = Buffer.concat([output.buffer], output.offset + bytes)
    },
    advance: (bytes) => (output.offset += bytes),
  }
  write(Object.assign(new Amqp10FrameWriter(output, () => {}), { frameBytesMax }))
  const frames = []
  for (let at = 3; at < output.offset; at += frames.at(-1).length)
    frames.push(output.buffer.subarray(at, at + output.buffer.readUInt32BE(at)))
  return frames.map((frame) => ({ ...rheaFrames.read_frame(frame), bytes: frame.length }))
}

test("reads rhea's transfers", async () => {
  const fields = fc.record({
    handle: UINT,
    delivery_id: optional(UINT),
    delivery_tag: optional(fc.constant(Buffer.alloc(32))),
    settled: FLAG,
    more: FLAG,
    resume: FLAG,
    aborted: FLAG,
    batchable: FLAG,
  })
  await fc.assert(
    fc.property(fields, fc.uint8Array({ minLength: 1 }), (sent, payload) => {
      const reader = readerOf('transfer', sent, Buffer.from(payload))
      expect(new Transfer().read(reader)).toMatchObject({
        handle: sent.handle,
        deliveryId: sent.delivery_id ?? ABSENT,
        isSettled: sent.settled === true,
        hasMore: sent.more === true,
        isAborted: sent.aborted === true,
      })
      expect(reader.buffer.subarray(reader.position)).toEqual(Buffer.from(payload))
    }),
  )
})

test("reads rhea's dispositions", async () => {
  const fields = fc.record({ role: fc.boolean(), first: UINT, last: optional(UINT), settled: FLAG })
  const modified = fc.record({ delivery_failed: FLAG, undeliverable_here: FLAG })
  await fc.assert(
    fc.property(fields, optional(OUTCOME), modified, (sent, outcome, flags) => {
      const state = outcome && rheaMessage[outcome](flags).described()
      expect(new Disposition().read(readerOf('disposition', { ...sent, state }))).toMatchObject({
        isFromReceiver: sent.role,
        first: sent.first,
        last: sent.last ?? sent.first,
        isSettled: sent.settled === true,
        state: {
          outcome: Code[outcome] ?? ABSENT,
          hasFailed: outcome === 'modified' && flags.delivery_failed === true,
          isUndeliverable: outcome === 'modified' && flags.undeliverable_here === true,
        },
      })
    }),
  )
})

test('a field that extends beyond its delivery state is a decode error', () => {
  const modified = [0x00, 0x53, Code.modified, 0xc0, 2, 1, 0x56] // The boolean's byte is not in the list.
  const fields = [0x41, 0x43, 0x40, 0x41, ...modified, 0x41]
  const reader = new Reader().reset(Buffer.from([0xc0, fields.length + 1, 6, ...fields]))
  expect(() => new Disposition().read(reader)).toThrow('a field extends beyond its delivery state')
})

test("reads rhea's flows", async () => {
  const session = {
    next_incoming_id: optional(UINT),
    incoming_window: UINT,
    next_outgoing_id: UINT,
    outgoing_window: UINT,
  }
  const link = {
    handle: optional(UINT),
    delivery_count: optional(UINT),
    link_credit: optional(UINT),
    available: optional(UINT),
  }
  await fc.assert(
    fc.property(fc.record({ ...session, ...link, drain: FLAG, echo: FLAG }), (sent) => {
      expect(new Flow().read(readerOf('flow', sent))).toMatchObject({
        nextIncomingId: sent.next_incoming_id ?? ABSENT,
        incomingWindow: sent.incoming_window,
        handle: sent.handle ?? ABSENT,
        deliveryCount: sent.delivery_count ?? ABSENT,
        linkCredit: sent.link_credit ?? ABSENT,
        isDrain: sent.drain === true,
        isEcho: sent.echo === true,
      })
    }),
  )
})

test('rhea reads the transfers of a message, whose id wraps', async () => {
  await fc.assert(
    fc.property(
      CHANNEL,
      UINT,
      UINT,
      fc.boolean(),
      fc.integer({ min: 1, max: 2_000 }),
      (channel, handle, id, settled, bytes) => {
        const message = Buffer.alloc(bytes, 'abcdefg')
        const frames = written(
          (writer) => {
            for (let at = 0; at < bytes;)
              at = writer.transfer(channel, handle, id + 2 ** 32, settled, message, at, bytes)
          },
          512,
          new InputBuffer(new NodeMemory().open()),
        )
        expect(Buffer.concat(frames.map(({ payload }) => payload)).equals(message)).toBe(true)
        for (const [index, { performative: read, ...frame }] of frames.entries()) {
          const fields = [frame.channel, read.handle, read.delivery_id, read.message_format, read.settled, read.more]
          expect([...fields, frame.bytes <= 512]).toEqual([
            channel,
            handle,
            id,
            0,
            settled,
            index < frames.length - 1,
            true,
          ])
        }
      },
    ),
  )
})

test('rhea reads dispositions and flows', async () => {
  await fc.assert(
    fc.property(fc.array(UINT, { minLength: 7, maxLength: 7 }), fc.boolean(), OUTCOME, (numbers, flag, outcome) => {
      const [nextIncomingId, incomingWindow, nextOutgoingId, outgoingWindow, handle, deliveryCount, credit] = numbers
      const session = { nextIncomingId, incomingWindow, nextOutgoingId, outgoingWindow }
      const [disposition, ofSession, ofLink] = written((writer) => {
        writer.disposition(0, flag, handle, credit, Code[outcome])
        writer.flow(0, session, undefined)
        writer.flow(0, session, { handle, deliveryCount, credit, isDraining: flag })
      }).map(({ performative }) => performative)
      const { role, first, last, settled, state } = disposition
      expect([role, first, last, settled, state.descriptor.value]).toEqual([flag, handle, credit, true, Code[outcome]])
      const names = [
        'next_incoming_id',
        'incoming_window',
        'next_outgoing_id',
        'outgoing_window',
        'handle',
        'delivery_count',
        'link_credit',
      ]
      expect([...names.map((name) => ofLink[name]), ofLink.drain]).toEqual([...numbers, flag])
      expect(names.map((name) => ofSession[name] ?? null)).toEqual([...numbers.slice(0, 4), null, null, null])
    }),
  )
})

test('frames are found wherever the input is split or held', async () => {
  const frameOf = (body) => Buffer.from([0, 0, 0, 12 + body.length, 3, 0, 0, 0, 9, 9, 9, 9, ...body])
  const bodies = fc.array(fc.uint8Array({ minLength: 1, maxLength: 20 }))
  await fc.assert(
    fc.property(bodies, fc.iterator(fc.integer({ min: 1, max: 50 }), { minLength: Infinity }), (sent, sizes) => {
      const found = []
      const frame = (_type, _channel, buffer, start, end) => {
        found.push(Uint8Array.from(buffer.subarray(start, end)))
        if (buffer[start] % 3 === 0) reader.hold()
      }
      const reader = new Amqp10FrameReader(
        { header() {}, frame, failed: (error) => found.push(error) },
        512,
        new InputBuffer(new NodeMemory().open()),
      )
      const input = Buffer.concat([Buffer.alloc(8), ...sent.map(frameOf)])
      for (let at = 0; at < input.length;) {
        const chunk = Buffer.from(input.subarray(at, at + sizes.next().value))
        reader.receive(chunk, chunk.length)
        at += chunk.fill(0xdd).length
        if (at % 2 === 0) reader.resume()
      }
      for (const _ of sent) reader.resume()
      expect(found).toEqual(sent)
    }),
  )
})

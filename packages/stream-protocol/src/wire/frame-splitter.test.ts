import { NodeMemory } from '@warren/resources'
import { sized } from '@warren/testkit/streams'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { FrameSplitter } from './frame-splitter.ts'

test('frames arrive whole and in order, however the input is cut, held and repeated', async () => {
  const frames = fc.array(fc.record({ bytes: fc.uint8Array({ minLength: 4, maxLength: 40 }), step: fc.nat(3) }))
  const reads = fc.array(fc.record({ length: fc.integer({ min: 1, max: 90 }), resumes: fc.boolean() }), {
    minLength: 1,
  })
  await fc.assert(
    fc.property(frames, reads, (sent, cuts) => {
      const received: string[] = []
      let [isHeld, wasRepeated] = [false, false]
      const splitter: FrameSplitter = new FrameSplitter(
        40,
        {
          frame(source, start, end) {
            // 0 takes the frame; 1 holds too; 2 holds and asks for it again; 3 holds and resumes within the call.
            const step = wasRepeated ? 0 : sent[received.length].step
            if (step > 0) splitter.hold()
            if (step === 3) splitter.resume()
            isHeld = step === 1 || step === 2
            wasRepeated = step === 2
            if (!wasRepeated) received.push(source.toString('hex', start, end))
            return !wasRepeated
          },
          unreadable: (error) => expect.unreachable(error.message),
        },
        new InputBuffer(new NodeMemory({ soon() {} }).open()),
      )
      const resume = () => {
        isHeld = false
        splitter.resume()
      }
      const input = Buffer.concat(sent.map(({ bytes }) => sized(Buffer.from(bytes))))
      const shared = Buffer.alloc(90)
      for (let at = 0, i = 0; at < input.length; i += 1) {
        const { length, resumes } = cuts[i % cuts.length]
        const copied = input.copy(shared, 0, at, at + length)
        splitter.receive(shared, copied)
        shared.fill(0xee)
        at += copied
        if (resumes && isHeld) resume()
      }
      while (isHeld) resume()
      expect(received).toEqual(sent.map(({ bytes }) => Buffer.from(bytes).toString('hex')))
    }),
  )
})

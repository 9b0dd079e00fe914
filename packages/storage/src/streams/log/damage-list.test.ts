import { expect, test } from 'vitest'
import { reopenAsCore } from '../../../test-support/streams/test-core.ts'
import { TestStream } from '../../../test-support/streams/test-stream.ts'

async function listOf(...ranges: (readonly [number, number])[]) {
  const { damage } = await reopenAsCore(await TestStream.of(0))
  for (const range of ranges) {
    const [start, end] = range.map((index) => ({ index, offset: index, timeMs: 0, position: 0 }))
    damage.report({ bytes: Buffer.alloc(0), start, end })
  }
  return damage
}

test('a range is known only if both of its ends are equal', async () => {
  expect((await listOf([1, 4], [1, 3], [2, 4], [1, 4])).all).toHaveLength(3)
})

test('removing a range keeps its direct neighbours', async () => {
  const list = await listOf([1, 2], [2, 3], [3, 4])

  list.remove(2, 3)

  expect(list.all.map(({ firstIndex }) => firstIndex)).toEqual([1, 3])
})

import type { LogIndex } from '@warren/kernel'
import { expect, test } from 'vitest'
import { TtlEras } from './ttl-eras.ts'

const NONE = Number.POSITIVE_INFINITY

function ttls(eras: TtlEras, ...indexes: readonly number[]): readonly number[] {
  return indexes.map((index) => eras.ttlOf(index as LogIndex))
}

test('a message keeps the time to live that its queue gave when it came, over restarts too', () => {
  const eras = new TtlEras(100, undefined)
  expect(eras.begin(1 as LogIndex, 100)).toBeUndefined()
  eras.begin(5 as LogIndex, 20)
  const text = eras.begin(9 as LogIndex, NONE)
  expect(ttls(eras, 1, 4, 5, 8, 9, 99)).toEqual([100, 100, 20, 20, NONE, NONE])
  expect(ttls(new TtlEras(100, text), 1, 4, 5, 8, 9, 99)).toEqual([100, 100, 20, 20, NONE, NONE])
})

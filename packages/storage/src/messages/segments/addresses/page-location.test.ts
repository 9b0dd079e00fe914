import { expect, test } from 'vitest'
import { TestMemory, testSegment } from '../../../../test-support/messages/test-memory.ts'
import { EvictedPage } from '../evicted-page.ts'
import { PageLocation } from './page-location.ts'

test('entries that are contiguous in the file form one run', () => {
  const location = new PageLocation()

  for (const [start, offset] of [
    [0, 536],
    [100, 636],
    [200, 760],
    [300, 860],
  ])
    location.add(start, offset)

  expect(Array.from(location.starts)).toEqual([0, 200])
  expect([199, 200, 350].map((at) => location.offsetOf(at))).toEqual([735, 760, 910])
})

test('no run can be added to the location of a paged-out page', () => {
  const { location } = EvictedPage.of(new TestMemory().addPage(testSegment()))

  expect(() => location.add(256, 5000)).toThrow('after end()')
})

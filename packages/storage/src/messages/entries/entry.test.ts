import { expect, test, vi } from 'vitest'
import { blockOf, messageEntry, testSegment } from '../../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES, validBlockBytes } from '../../block.ts'
import { NO_PAUSE } from '../../pause.ts'
import { isEntryIntact, sealHugeEntry, viewOf } from './entry.ts'

test('a checksum that is computed in steps is valid for every reader', async () => {
  const view = viewOf(messageEntry([[7, 1]]))
  const pause = vi.fn(NO_PAUSE)

  await sealHugeEntry(view, 5, pause)

  expect(isEntryIntact(view, 0, view.byteLength, 5)).toBe(true)
  expect(pause).toHaveBeenCalled()
})

test('a block whose entry claims to reach beyond it is invalid', () => {
  const segment = testSegment()
  const block = blockOf(segment, 1, messageEntry([[7, 1]]))

  block.writeUInt32BE(257, BLOCK_HEADER_BYTES)

  expect(validBlockBytes(block, 0, block.length, segment.owner)).toBe(0)
})

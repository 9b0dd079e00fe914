import { expect, test } from 'vitest'
import { metadataWithQueue } from '../../test-support/queue-fakes.ts'
import { mayHaveSplitSince, splitMark } from './split-mark.ts'

test.each([true, false])(
  'with unchanged metadata, a split is possible only if one is suspected: %s',
  (suspectsSplit) => {
    const access = { current: metadataWithQueue().metadata, suspectsSplit }

    expect(mayHaveSplitSince(splitMark(access), access)).toBe(suspectsSplit)
  },
)

import { expect, test } from 'vitest'
import { metadataWithQueue } from '../../../broker/test-support/queue-fakes.ts'
import { mayHaveSplitSince, splitVersion } from './split-version.ts'

test.each([true, false])(
  'with unchanged metadata, a split is possible only if one is suspected: %s',
  (suspectsSplit) => {
    const access = { current: metadataWithQueue().metadata, suspectsSplit }

    expect(mayHaveSplitSince(splitVersion(access), access)).toBe(suspectsSplit)
  },
)

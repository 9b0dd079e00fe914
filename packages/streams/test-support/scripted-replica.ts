import { chunkEndOffset } from '@warren/codec'
import type { Fake } from '@warren/fakes'
import type { LocalReplica } from '../src/replica/local-replica.ts'

/** Stands in for a `LocalReplica` whose chunks are all committed. It counts the readers and batches that are in use. */
export function scriptedReplica(...chunks: Buffer[]) {
  const replica = {
    chunks,
    generation: 0,
    openReaders: 0,
    unreleased: 0,
    log: {
      reader({ offset }: { offset: number }) {
        replica.openReaders += 1
        return { offset, bufferedBytes: 0, nextLargeBytes: () => 0, close: () => (replica.openReaders -= 1) }
      },
    },
    read(reader: { offset: number; bufferedBytes: number }) {
      const bytes = chunks.find((chunk) => chunkEndOffset(chunk) > reader.offset)
      reader.bufferedBytes = bytes?.length ?? 0
      if (bytes === undefined) return undefined

      reader.offset = chunkEndOffset(bytes)
      replica.unreleased += 1
      return { bytes, release: () => (replica.unreleased -= 1) }
    },
    forget() {},
  }
  return replica satisfies Fake<Omit<LocalReplica, 'read'>> // `read` takes only the readers of this fake.
}

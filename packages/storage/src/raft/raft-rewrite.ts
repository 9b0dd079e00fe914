/** Gives the members in a closed Raft log other ids. */
import type { Disk } from '@warren/kernel'
import type { Crc32 } from '../block.ts'
import { parseFileHeader } from '../file-header.ts'
import { NO_PAUSE } from '../pause.ts'
import { encodeFile, FILE_NAME, recover } from './raft-file.ts'
import { asBuffer, type RaftSnapshot } from './raft-record.ts'
import { StoredRaftState } from './raft-state.ts'

interface RaftRewrite {
  /** The ids in all stored configurations. */
  readonly members: readonly string[]
  /** Replaces the file atomically. `replace` gets each id, command and snapshot, and must not change its argument. */
  write(replace: (bytes: Uint8Array) => Buffer): Promise<void>
}

/** Undefined if there is no log. Accepts the log of any node, so that an interrupted change can be repeated. */
export async function beginRaftRewrite(disk: Disk, crc32: Crc32): Promise<RaftRewrite | undefined> {
  const contents = await disk.readFile(FILE_NAME)
  if (contents === undefined) return undefined
  const bytes = asBuffer(contents)
  const parsed = parseFileHeader('raft', bytes, crc32)
  const { state, header } = await recover(bytes, parsed.kind === 'valid' ? parsed.header.nodeId : '', crc32, NO_PAUSE)
  const { snapshot, entries, hardState } = state
  const configurations = [snapshot, ...entries].flatMap((record) => record?.configuration ?? [])

  return {
    members: [...new Set(configurations.flatMap(({ voters, learners }) => [...voters, ...learners]))],
    async write(replace) {
      const idOf = (id: string): string => replace(Buffer.from(id)).toString()
      const membersOf = ({ voters, learners }: RaftSnapshot['configuration']) => ({
        configuration: { voters: voters.map(idOf), learners: learners.map(idOf) },
      })
      const next = new StoredRaftState()
      next.hardState = { ...hardState, votedFor: hardState.votedFor && idOf(hardState.votedFor) }
      if (snapshot !== undefined)
        next.install({ ...snapshot, ...membersOf(snapshot.configuration), state: replace(snapshot.state) })
      for (const entry of entries)
        next.put({ ...entry, ...(entry.configuration && membersOf(entry.configuration)), data: replace(entry.data) })

      const nextHeader = { id: header.id + 1, nodeId: idOf(header.nodeId), salt: header.salt }
      await disk.replaceFile(FILE_NAME, ...(await encodeFile(nextHeader, next, crc32, NO_PAUSE)))
    },
  }
}

// Makes the metadata of a stopped node look as if its cluster had committed many more changes.
import { execFileSync } from 'node:child_process'
import { resolve } from 'node:path'

const ROOT = resolve(import.meta.dirname, '../../../..')

/** Runs in a source tree, so that the version in that tree writes the snapshot. */
const PROGRAM = `
  const [folder, index] = [process.argv[1], Number(process.argv[2])]
  const names = ['node:fs', 'node:zlib', '@warren/cluster', '@warren/model', '@warren/platform', '@warren/storage']
  const [fs, zlib, cluster, model, platform, storage] = await Promise.all(names.map((name) => import(name)))
  const identity = JSON.parse(fs.readFileSync(folder + '/node.json'))
  const disk = await platform.NodeDisk.open(folder + '/raft')
  const stored = await storage.RaftLog.open(disk, zlib.crc32, { nodeId: identity.id ?? identity.nodeId })
  const metadata = cluster.endOfHistory(new model.Metadata(), 0, stored)
  metadata.apply(index, { proposer: 'ageing', sequence: 1, floor: 0, command: { kind: 'settleDefinitions', upTo: 0 } })
  const { configuration } = stored.entries.findLast((entry) => entry.configuration)
  const snapshot = { index, term: stored.hardState.term, configuration, state: metadata.snapshot() }
  const hardState = { ...stored.hardState, commitIndex: index }
  await new Promise((done, fail) => stored.log.persist({ snapshot, hardState }, (error) => error ? fail(error) : done()))
  await stored.log.close()
`

/**
 * Replaces the Raft log in a data directory by a snapshot of the same metadata at `index`. The node must be the only
 * member of a new cluster; other nodes join afterwards. `sources` is this checkout, or the folder of a release.
 */
export function ageRaftLog(folder: string, index: number, sources: string = ROOT): void {
  execFileSync(process.execPath, ['--input-type=module', '--eval', PROGRAM, folder, String(index)], { cwd: sources })
}

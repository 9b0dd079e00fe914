/**
 * Turns a copied data directory into a node of a separate cluster (decision 0090).
 *
 * DETACH-1 The last characters of every member's id become the copy's id, in the Raft log and in the small files. The ids
 * keep their length and order, so the encodings stay valid and the log replays as before. Each node does this by itself.
 * DETACH-2 Every step replaces one file atomically and can be repeated, so the next start continues after a crash.
 * DETACH-3 No node serves before the metadata records that the links are suspended. That also holds for nodes that join
 * later, and a node that starts late does not undo `resume_links`.
 * DETACH-4 A copy that runs alone opens no connection to the members that it removes, or to its own former address.
 */
import type { MetadataService, Peer, ProposeOutcome } from '@warren/cluster'
import { type Disk, GROUP_FOLDER, type Log, type NodeId, type NodeName, nodeHost, withoutPort } from '@warren/kernel'
import { SUSPENDED_LINKS } from '@warren/model'
import { beginRaftRewrite, type Crc32 } from '@warren/storage'
import { DATA_FILES, DATA_FOLDERS } from '../data-entries.ts'
import { REFUSED_COPY_FILE } from '../history/copied-node.ts'
import { type Identity, readAnyIdentity, writeIdentity } from '../identity-file.ts'
import type { IdentityStore } from '../identity-store.ts'
import { listGroupFolders } from '../removal/group-disks.ts'

type Detached = NonNullable<Identity['detached']>

/** The JSON files within the data folders. */
const SMALL_FILE = /\.json$|^decisions$|^led\.queues$/
const DOT = 0x2e

/** Must be called before any log is open. Includes the additional nodes of a node group. */
export async function detachData(disk: Disk, detached: Detached, crc32: Crc32, isAlone = false): Promise<void> {
  const identity = await readAnyIdentity(disk)
  if (identity === undefined) return
  for (const name of await listGroupFolders(disk))
    await detachData(await (await disk.subdirectory(GROUP_FOLDER)).subdirectory(name), detached, crc32)

  const raft = await beginRaftRewrite(await disk.subdirectory('raft'), crc32)
  const ids = new Set([identity.id, ...identity.contacts.map(({ id }) => id), ...(raft?.members ?? [])])
  const replace = (bytes: Uint8Array): Buffer => withNewIds(bytes, ids, detached.copyId)
  await raft?.write(replace)
  await rewriteFiles(disk, (name) => DATA_FILES.includes(name), replace)
  for (const folder of await disk.listDirectories()) {
    if (DATA_FOLDERS.includes(folder))
      await rewriteFiles(await disk.subdirectory(folder), (name) => SMALL_FILE.test(name), replace)
  }
  if ((await disk.list()).includes(REFUSED_COPY_FILE)) await disk.remove(REFUSED_COPY_FILE)

  const next = JSON.parse(replace(Buffer.from(JSON.stringify(identity))).toString()) as Identity // Only ids differ.
  const contacts = next.contacts.map((contact) => relocated(contact, detached))
  const messageLogId: NodeId = identity.messageLogId ?? identity.id
  const removed = isAlone ? { removed: contacts.map(({ id }) => id) } : {}
  await writeIdentity(disk, { ...next, contacts, messageLogId, detached: { ...detached, ...removed } })
}

/** DETACH-3. Must be called in each start, before the node serves. Rejects if the cluster is unavailable. */
export async function completeDetach(service: MetadataService, identity: IdentityStore, log: Log): Promise<void> {
  const { detached } = identity.now
  const record = detached && { ...SUSPENDED_LINKS, name: detached.copyId }
  if (record !== undefined && !service.isStandby && service.current.parameter(record) === undefined) {
    for (const place of [SUSPENDED_LINKS, record]) {
      const command = { kind: 'setParameter', ...place, value: 'true' } as const
      const outcome = await new Promise<ProposeOutcome>((resolve) => service.propose(command, resolve))
      if (!outcome.ok) throw new Error(`cannot suspend the shovels of this copy: ${outcome.error.kind}`)
    }
  }
  if (service.current.parameter(SUSPENDED_LINKS) !== undefined) {
    log.warn('this cluster is a detached copy: its shovels and federation links are stopped', {
      help: "change or delete those that connect to other brokers, and run 'ctl resume_links'",
    })
  }

  if (detached === undefined || detached.names.length === 0) return
  const isOutdated = (member: Peer): boolean => {
    const { name, clusterPort } = relocated(member, detached)
    return name !== member.name || clusterPort !== member.clusterPort
  }
  if ([...service.current.allMembers()].some(isOutdated)) return
  await identity.keep({ ...identity.now, detached: { ...detached, names: [] } })
}

/** A copy that runs alone opens no connection to the members that it has removed. */
export function isRemovedFromCopy({ id }: Peer, detached: Detached | undefined): boolean {
  return detached?.removed?.includes(id) === true
}

/** The metadata has the original's names and addresses until each member has started. */
export function relocated(peer: Peer, detached: Detached | undefined): Peer {
  const to = detached?.names.find(([from]) => from === peer.name)?.[1]
  if (to === undefined) return peer
  const name = withoutPort(to) as NodeName // ctl has parsed it.
  const clusterPort = name === to ? peer.clusterPort : Number(to.slice(name.length + 1))
  return { ...peer, name, host: nodeHost(name), clusterPort }
}

/** The ids keep their length and order, so the encodings stay valid and the log replays as before. */
function withNewIds(bytes: Uint8Array, ids: ReadonlySet<string>, copyId: string): Buffer {
  const result = Buffer.from(bytes)
  for (const id of ids) {
    // The kept part is searched, so that it makes no difference whether `id` has been replaced already.
    const kept = id.slice(0, -copyId.length)
    if (kept === '') throw new Error(`cannot detach this data directory: the node id '${id}' is too short`)
    for (let at = result.indexOf(kept); at >= 0; at = result.indexOf(kept, at + id.length)) {
      // With a dot, the id begins that of a commit, which must still match the one in the message log.
      if (result[at + id.length] !== DOT) result.write(copyId, at + kept.length)
    }
  }
  return result
}

async function rewriteFiles(
  disk: Disk,
  hasIds: (name: string) => boolean,
  replace: (bytes: Uint8Array) => Buffer,
): Promise<void> {
  for (const name of (await disk.list()).filter(hasIds)) {
    const bytes = await disk.readFile(name)
    if (bytes === undefined) continue
    const replaced = replace(bytes)
    if (!replaced.equals(bytes)) await disk.replaceFile(name, replaced)
  }
}

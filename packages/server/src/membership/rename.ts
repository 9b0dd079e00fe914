/**
 * Applies rename_cluster_node at the next boot, to this node and to the contacts named in the command. The cluster's
 * own record of a node changes once that node has started under its new name (`renameMember`).
 */
import type { Peer } from '@warren/cluster'
import { type Disk, type Log, type NodeName, nodeHost } from '@warren/kernel'
import { type BootIntent, readBootIntent, writeBootIntent } from '@warren/node-files'
import { type Identity, isBlank, readAnyIdentity, writeIdentity } from '../lifecycle/identity-file.ts'
import { newIdentity } from './identity.ts'

type Renames = BootIntent['rename']

/** `self` is the name that this process was started with. After a crash at any point, the next boot continues. */
export async function applyRename(directory: string, disk: Disk, self: NodeName, log: Log): Promise<void> {
  const intent = await readBootIntent(directory)
  if (intent.rename.length === 0) return
  const identity = await readAnyIdentity(disk)
  if (identity !== undefined && identity.name !== self && renamed(identity.name, intent.rename) === self) {
    await writeIdentity(disk, renamedIdentity(identity, intent.rename))
    log.info('node was renamed', { from: identity.name, to: self })
  } else if (identity?.name === self && intent.rename.some(([from]) => from === self)) {
    log.warn('node rename cancelled: the node was started under its old name', { node: self })
  }
  await writeBootIntent(directory, { ...intent, rename: [] })
}

/**
 * A standalone node that is named after its host follows a change of the host name, as happens whenever a container is
 * recreated. A member of a larger cluster must be renamed by a command, because its peers know it by name. A blank
 * node takes any name, so that an operator can correct a name with which peer discovery has failed.
 */
export async function renameWithMachine(disk: Disk, self: NodeName, log: Log, isNamed = false): Promise<void> {
  const identity = await readAnyIdentity(disk)
  if (identity === undefined || identity.name === self || identity.contacts.length > 0) return
  if (isNamed && !isBlank(identity)) return
  // Other machines may have been made from the same image. A blank node has no data that needs its id.
  const followed = { ...identity, name: self, formerName: identity.name, renamedFrom: identity.name }
  await writeIdentity(disk, isBlank(identity) ? { ...identity, name: self, id: newIdentity(self).id } : followed)
  log.info('node was renamed', { from: identity.name, to: self })
}

function renamedIdentity(identity: Identity, renames: Renames): Identity {
  return {
    ...identity,
    name: renamed(identity.name, renames),
    renamedFrom: identity.name,
    contacts: identity.contacts.map((contact) => renamedContact(contact, renames)),
  }
}

/** If the contact's host is the host part of its name, the host changes too. */
function renamedContact(contact: Peer, renames: Renames): Peer {
  const name = renamed(contact.name, renames)
  return { ...contact, name, host: contact.host === nodeHost(contact.name) ? nodeHost(name) : contact.host }
}

function renamed(name: NodeName, renames: Renames): NodeName {
  const pair = renames.find(([from]) => from === name)
  return pair === undefined ? name : (pair[1] as NodeName) // ctl has parsed it.
}

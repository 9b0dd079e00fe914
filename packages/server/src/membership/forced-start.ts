/**
 * Checks the preconditions of force_boot and forget_cluster_node --offline, both when they are requested and at the
 * start that applies them. A forced start overrides the other members' history, so it is never done while one is
 * running.
 */
import { fail, type Log, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import { addBootIntent, readBootIntent, writeBootIntent } from '@warren/node-files'
import type { ForceRefusal } from '@warren/operations'
import { isRemovedFromCopy } from '../lifecycle/detach/detached-copy.ts'
import type { PeerState } from '../lifecycle/formation/formation-rules.ts'
import type { Identity } from '../lifecycle/identity-file.ts'

type Probe = (peer: NodeName) => Promise<PeerState>

export interface ForcedStartFiles {
  readonly directory: string
  readonly probe: Probe
  readonly log: Log
}

/** Records the request for the next start. `forget` is the member to remove, for forget_cluster_node --offline. */
export async function askForcedStart(
  identity: Identity,
  forget: NodeName | undefined,
  { directory, probe, log }: ForcedStartFiles,
): Promise<Result<void, ForceRefusal>> {
  const { role, contacts, lacksMetadata } = identity
  if (needsPromotion(identity)) return fail({ kind: 'needsPromotion' })
  if (lacksMetadata === true || (forget === undefined && role === 'ram')) return fail({ kind: 'noMetadata' })
  if (forget !== undefined) {
    if (!contacts.some(({ name }) => name === forget)) return fail({ kind: 'notMember' })
    if (role === 'ram') return fail({ kind: 'ramNodeOrOthersRun' })
    if ((await runningContacts(identity, probe)).length > 0) return fail({ kind: 'ramNodeOrOthersRun' })
  }
  await addBootIntent(directory, { isForced: true, forget: forget === undefined ? [] : [forget] })
  log.warn('the next start is forced', { node: identity.name, forget })
  return ok(undefined)
}

/**
 * Returns the members to remove if this start is forced. The request is cleared first, so the operator must repeat it
 * after an interrupted start. Forcing twice would strand the members that had followed the first forced start.
 */
export async function takeForcedStart(
  identity: Identity,
  { directory, probe, log }: ForcedStartFiles,
): Promise<{ readonly forget: readonly NodeId[] } | undefined> {
  const intent = await readBootIntent(directory)
  if (!intent.isForced) return undefined
  await writeBootIntent(directory, { ...intent, isForced: false, forget: [] })
  if (identity.role === 'ram' || identity.contacts.length === 0) return undefined
  if (needsPromotion(identity)) {
    log.warn('forced start cancelled: this node is not in the primary site', { help: 'promote its site instead' })
    return undefined
  }
  const running = await runningContacts(identity, probe)
  if (running.length > 0) {
    log.warn('forced start cancelled: other members are running', { running })
    return undefined
  }
  log.warn('forced start: the cluster continues from the metadata of this node', { forget: intent.forget })
  return { forget: identity.contacts.filter(({ name }) => intent.forget.includes(name)).map(({ id }) => id) }
}

/** A forced start would neither change the primary site, nor let a node serve after another site was promoted. */
function needsPromotion({ isStandby, promotions = 0, knownPromotions = 0 }: Identity): boolean {
  return isStandby === true || knownPromotions > promotions
}

async function runningContacts(identity: Identity, probe: Probe): Promise<readonly NodeName[]> {
  const contacts = identity.contacts.filter((contact) => !isRemovedFromCopy(contact, identity.detached))
  const states = await Promise.all(
    // A node name may include a port.
    contacts.map(({ name, clusterPort }) => probe(`${name}:${clusterPort}` as NodeName)),
  )
  return contacts.flatMap(({ name }, at) => {
    const state = states[at]
    // A standby member runs without the primary site, and follows the forced start.
    return state?.kind === 'member' && state.isRunning && state.isStandby !== true ? [name] : []
  })
}

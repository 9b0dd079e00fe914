/**
 * Decides whether a node may still have unencrypted connections to other machines (decision 0140).
 *
 * ENCRYPT-3 A node that has once seen the feature flag requires encryption from the first moment of every later start, before
 * it has any metadata. Only a new identity ends that.
 */
import type { MetadataService } from '@warren/cluster'
import type { Config } from '@warren/config'
import { type Disk, errorMessage, type Log, retryWhileFull } from '@warren/kernel'
import { hasCapability } from '@warren/model'
import type { EncryptionPolicy } from '@warren/rpc'
import { type Identity, isBlank } from '../lifecycle/identity-file.ts'
import type { IdentityStore } from '../lifecycle/identity-store.ts'
import type { InterNode } from './identity.ts'

/** `identity` returns the node's current identity. */
export function encryptionFor(config: Pick<Config, 'encryptsInterNode'>, identity: () => Identity): EncryptionPolicy {
  return (direction) => {
    const now = identity()
    if (!config.encryptsInterNode) return 'off'
    if (now.requiresEncryption === true || isBlank(now)) return 'required'
    // A node without other members dials only to find or join a cluster, which must never be unencrypted unasked.
    return direction === 'outgoing' && now.contacts.length === 0 ? 'required' : 'preferred'
  }
}

interface EncryptionDependencies {
  readonly disk: Disk
  readonly interNode: Pick<InterNode, 'enforceEncryption'>
  readonly log: Log
}

/** Stores and enforces the requirement as soon as the metadata has the flag (ENCRYPT-3). */
export function requireEncryptionWithFlag(
  service: Pick<MetadataService, 'current' | 'onEvents' | 'onRestored'>,
  identity: IdentityStore,
  { disk, interNode, log }: EncryptionDependencies,
): void {
  const check = (): void => {
    if (identity.now.requiresEncryption === true) return
    if (!hasCapability(service.current.featureFlags, 'requiredEncryption')) return

    // `keep` changes `now` at once. A node that starts without the record finds the flag again in the metadata.
    const { id } = identity.now
    const store = async (): Promise<void> => {
      if (identity.now.id === id) await identity.keep({ ...identity.now, requiresEncryption: true })
    }
    retryWhileFull(disk, store).catch((error: unknown) =>
      log.error('the requirement to encrypt was not stored', { reason: errorMessage(error) }),
    )
    interNode.enforceEncryption()
  }
  check()
  service.onEvents(check)
  service.onRestored(check)
}

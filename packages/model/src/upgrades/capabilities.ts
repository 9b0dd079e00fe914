/**
 * What a cluster can do once a feature flag is enabled. Code asks for a capability and never for a flag, because the
 * flag of a release stands for many subjects. A command, queue argument, policy key or exchange type that is only
 * refused without its flag needs no row: its own declaration names the flag.
 */
import { type FeatureFlag, WARREN_0_8 } from '../schema/feature-flags.ts'

interface CapabilityRow {
  readonly flag: FeatureFlag
  /** The behaviour of the cluster until the flag is enabled. */
  readonly without: string
}

const CAPABILITIES = {
  replayAfterRestart: {
    flag: WARREN_0_8,
    without: 'A node that has restarted skips the publishes without confirms that were on their way to it.',
  },
  sharedInheritances: {
    flag: WARREN_0_8,
    without: 'If a queue moves twice at once, a publish may be nacked, or stored twice if it has no confirm.',
  },
  resentStreamBatches: {
    flag: WARREN_0_8,
    without: 'Publishes without confirms that a stream has refused take a second longer to arrive.',
  },
  safeClassicDeliveryLimit: {
    flag: WARREN_0_8,
    without: "A policy's delivery-limit discards the messages of every classic queue that it matches.",
  },
  unroutableRetention: {
    flag: WARREN_0_8,
    without: 'A dead-lettered, due or committed message without a target is dropped, unless retain-dropped is set.',
  },
  safePairs: {
    flag: WARREN_0_8,
    without: 'With one or two disc nodes, `auto` means `autoheal`, so both sides of a partition serve clients.',
  },
  equalGroupFilters: { flag: WARREN_0_8, without: 'The members of a consumer group may have different filters.' },
  keepsStalledQueues: {
    flag: WARREN_0_8,
    without: 'A declaration replaces any transient queue of an unreachable node with an empty one.',
  },
  growsToDeclaredSize: {
    flag: WARREN_0_8,
    without: 'A quorum queue or stream that was declared on too few nodes grows only by an operator.',
  },
  restoresExactGroupSizes: {
    flag: WARREN_0_8,
    without: 'After a node has changed its type, its queues regain their declared size, even after delete_member.',
  },
  requiredEncryption: {
    flag: WARREN_0_8,
    without: 'Members accept unencrypted connections, and dial them to a member that cannot encrypt.',
  },
  carriesRevocations: {
    flag: WARREN_0_8,
    without: 'A merge records what the losing side has revoked only if it changes the user on the winning side.',
  },
  ownFailoverTimeout: { flag: WARREN_0_8, without: 'Failover and leases follow net_ticktime.' },
  changeHistory: { flag: WARREN_0_8, without: 'Changes reach the audit log and the event exchange, but no history.' },
  passwordRotation: { flag: WARREN_0_8, without: 'A change of password that would keep the old one is refused.' },
  shovelBacklogs: {
    flag: WARREN_0_8,
    without: 'A shovel from an exchange has an exclusive queue, and one from a topic a random container id.',
  },
  syncsMirrorsByDefault: { flag: WARREN_0_8, without: 'A policy without ha-sync-mode means manual.' },
  keepsReplacedMirrors: {
    flag: WARREN_0_8,
    without: 'A policy that lists other nodes removes an in-sync mirror before its replacement is in sync.',
  },
} as const satisfies Record<string, CapabilityRow>

export type Capability = keyof typeof CAPABILITIES

/** The name of the feature flag that enables `capability`. */
export function flagFor(capability: Capability): string {
  const { flag }: CapabilityRow = CAPABILITIES[capability]
  return flag.name
}

/** `enabled` is the cluster's `featureFlags`. A cluster never loses a capability. */
export function hasCapability(enabled: ReadonlySet<string>, capability: Capability): boolean {
  return enabled.has(flagFor(capability))
}

/** The first flag that must still be enabled for the `needed` capabilities. */
export function missingFlagFor(enabled: ReadonlySet<string>, ...needed: readonly Capability[]): string | undefined {
  return needed.map(flagFor).find((flag) => !enabled.has(flag))
}

/** True if the member's version has the capability, whether or not the cluster has enabled it. */
export function supportsCapability(
  member: { readonly featureFlags: readonly string[] } | undefined,
  capability: Capability,
): boolean {
  return member?.featureFlags.includes(flagFor(capability)) === true
}

/**
 * A shovel or a federation upstream does not run while it has a suspension: a second parameter with the same vhost and
 * name (decision 0165). A suspension is neither listed nor exported as a parameter.
 *
 * SUSPEND-1 A suspension is stored before its link, so no node ever sees the link without it.
 * SUSPEND-2 A suspension survives every change of its link, and is deleted with the link.
 */
import type { VhostName } from '@warren/kernel'
import type { ClearParameter, SetParameter } from './command.ts'
import { SHOVEL, UPSTREAM } from './parameters.ts'
import type { ParameterRecord } from './record.ts'

/** A parameter of the component `shovel` or `federation-upstream`. */
export type LinkName = Readonly<Record<'component' | 'vhost' | 'name', string>>

type ParameterPlace = Omit<ParameterRecord, 'value'>

/** `resume_links` starts the links of an import. A migration starts its own. */
export type SuspensionReason = 'import' | 'migration'

export const LINK_COMPONENTS: readonly string[] = [SHOVEL, UPSTREAM]

/** The component of a suspension is `suspended-shovel` or `suspended-federation-upstream`. */
const PREFIX = 'suspended-'
export const SUSPENSION_COMPONENTS: readonly string[] = LINK_COMPONENTS.map((component) => PREFIX + component)

export function suspensionPlace({ component, vhost, name }: LinkName): ParameterPlace {
  return { component: PREFIX + component, vhost: vhost as VhostName, name } // A command validates the vhost.
}

/** Needs the capability `suspendedLinks`, because an older node would run the link. */
export function suspendCommand(link: LinkName, reason: SuspensionReason): SetParameter {
  return { kind: 'setParameter', ...suspensionPlace(link), value: JSON.stringify(reason) }
}

export function resumeCommand(link: LinkName): ClearParameter {
  return { kind: 'clearParameter', ...suspensionPlace(link) }
}

/** Undefined if the link may run. */
export function suspensionOf(
  metadata: { parameter(place: ParameterPlace): ParameterRecord | undefined },
  link: LinkName,
): SuspensionReason | undefined {
  const value = metadata.parameter(suspensionPlace(link))?.value
  if (value === undefined) return undefined
  return value === JSON.stringify('migration') ? 'migration' : 'import'
}

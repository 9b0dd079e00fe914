/** Vhost selectors for lists and forms. They are hidden if there is only one vhost. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { address } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { hasVhosts } from '../../state/cluster.ts'
import { type Access, usableVhosts } from '../../state/permissions.ts'
import { visibleText } from '../../text/visible-text.ts'
import { AddressChoice } from '../choice.tsx'
import { ChoiceField } from './fields.tsx'

export function VhostChoice(): JSX.Element | null {
  if (!hasVhosts.value) return null
  const values = usableVhosts().map((name) => [name, `vhost ${visibleText(name)}`] as const)
  return <AddressChoice name="vhost" label="Virtual host" preset="" values={[['', 'all vhosts'], ...values]} />
}

/** The API path of a collection in the selected vhost, or in all vhosts. */
export function vhostPath(...what: readonly string[]): string {
  const vhost = address.value.query['vhost']
  return vhost === undefined ? apiPath(...what) : apiPath(...what, vhost)
}

/** The API path of a resource below `vhosts/NAME` for the selected vhost, or for all vhosts. */
export function belowVhostPath(what: string): string {
  const vhost = address.value.query['vhost']
  return vhost === undefined ? apiPath(what) : apiPath('vhosts', vhost, what)
}

/** A form's vhost defaults to the selected one, or to the first in which the user has `access`. */
export function useVhost(access?: Access): readonly [string, (vhost: string) => void] {
  const [chosen, choose] = useState(address.value.query['vhost'])
  return [chosen ?? usableVhosts(access)[0] ?? '/', choose]
}

export function VhostField({
  vhost,
  access,
  onChange,
}: {
  readonly vhost: string
  readonly access?: Access
  readonly onChange: (vhost: string) => void
}) {
  if (!hasVhosts.value) return null
  // The URL can name any vhost, and the field must show the value that will be sent.
  const values = [...new Set([...usableVhosts(access), vhost])].map((name) => [name, visibleText(name)] as const)
  return <ChoiceField label="Virtual host" field="vhost" value={vhost} values={values} onChange={onChange} />
}

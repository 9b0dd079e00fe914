import type { JSX } from 'preact'
import { ChoiceField } from '../../parts/form/fields.tsx'
import { vhosts } from '../../state/cluster.ts'
import { visibleText } from '../../text/visible-text.ts'

/** An empty `vhost` selects all vhosts. */
export function ScopeField({
  vhost,
  onChange,
}: {
  readonly vhost: string
  readonly onChange: (vhost: string) => void
}): JSX.Element {
  const values = vhosts.value.map((name) => [name, `vhost ${visibleText(name)}`] as const)
  return (
    <ChoiceField
      label="Virtual host"
      value={vhost}
      values={[['', 'all virtual hosts'], ...values]}
      onChange={onChange}
    />
  )
}

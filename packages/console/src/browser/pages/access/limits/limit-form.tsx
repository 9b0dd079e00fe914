import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { closeForm, Panel } from '../../../parts/form/panel.tsx'
import { apiPath } from '../../../state/api.ts'
import type { UserRecord } from '../../../state/api-types.ts'
import { vhosts } from '../../../state/cluster.ts'
import { useLive } from '../../../state/live.ts'
import { LIMITS, type OwnerKind, parseLimit } from './known-limits.ts'

const KINDS = [
  ['vhost', 'Virtual host'],
  ['user', 'User'],
] as const

export function LimitForm(): JSX.Element {
  const users = useLive<readonly UserRecord[]>('api/users?columns=name', false).value ?? []
  const [kind, setKind] = useState<OwnerKind>('vhost')
  const [name, setName] = useState('')
  const [limit, setLimit] = useState('max-connections')
  const [text, setText] = useState('')
  const known = LIMITS.filter(({ of }) => of.includes(kind))
  const chosen = known.find((one) => one.name === limit) ?? known[0]
  const value = chosen === undefined ? undefined : parseLimit(chosen, text)
  const wanted = chosen?.isBytes === true ? 'a size such as “64 MiB”, or a number of bytes' : 'a whole number'
  return (
    <Panel title="Set a limit">
      <Form
        action="Set limit"
        request={{ method: 'PUT', path: apiPath(`${kind}-limits`, name, chosen?.name ?? ''), body: { value } }}
        problem={value === undefined ? `The maximum must be ${wanted}.` : undefined}
        onDone={closeForm}
      >
        <ChoiceField label="Scope" value={kind} values={KINDS} onChange={setKind} />
        <TextField
          label="Name"
          value={name}
          onChange={setName}
          known={kind === 'vhost' ? vhosts.value : users.map((user) => user.name)}
          isRequired
        />
        <ChoiceField
          label="Limit"
          apiKey={chosen?.name}
          help={chosen?.help}
          value={chosen?.name ?? ''}
          values={known.map((one) => [one.name, one.title] as const)}
          onChange={setLimit}
        />
        <TextField label="Maximum" help={wanted} value={text} onChange={setText} isRequired />
      </Form>
    </Panel>
  )
}

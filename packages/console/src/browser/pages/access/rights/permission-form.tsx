/** What a user may do in a vhost: three patterns, with presets for what is usual. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { closeForm, Panel } from '../../../parts/form/panel.tsx'
import { address } from '../../../state/address-bar.ts'
import { apiPath } from '../../../state/api.ts'
import { vhosts } from '../../../state/cluster.ts'
import type { Permission } from '../../../state/shapes.ts'
import { useVhost, VhostField } from '../../vhost-choice.tsx'
import { Matches } from './permission-matches.tsx'
import { PRESETS, type PresetName, presetOf } from './rights-word.ts'

type Preset = PresetName | 'own'
const PRESET_TEXTS = [
  ['all', 'everything'],
  ['consume', 'receive only'],
  ['publish', 'send only'],
  ['look', 'look only, in the console'],
  ['own', 'as these patterns say'],
] as const

export function PermissionForm({
  user,
  permissions,
}: {
  readonly user: string
  readonly permissions: readonly Permission[]
}): JSX.Element {
  const asked = address.value.query['of']
  const free = vhosts.value.find((name) => !permissions.some((one) => one.vhost === name))
  const [vhost, setVhost] = useState(asked ?? free ?? vhosts.value[0] ?? '/')
  const [rights, setRights] = useState<Omit<Permission, 'user' | 'vhost'>>(
    () => permissions.find((one) => one.vhost === asked) ?? PRESETS.all,
  )
  const { configure, write, read } = rights
  const preset: Preset = presetOf(rights) ?? 'own'
  const field = (id: 'configure' | 'write' | 'read', label: string, help: string): JSX.Element => (
    <TextField
      label={label}
      help={help}
      isCode
      value={rights[id]}
      onChange={(text) => setRights({ configure, write, read, [id]: text })}
    />
  )
  return (
    <Panel title={`What ${user} may do`}>
      <Form
        action="Save rights"
        request={{ method: 'PUT', path: apiPath('permissions', vhost, user), body: { configure, write, read } }}
        ctl={['set_permissions', '-p', vhost, user, configure, write, read]}
        onDone={closeForm}
      >
        <VhostField vhost={vhost} onChange={setVhost} />
        <ChoiceField
          label="May"
          value={preset}
          values={PRESET_TEXTS}
          onChange={(name) => {
            if (name !== 'own') setRights(PRESETS[name])
          }}
        />
        {field('configure', 'Declare and delete', 'a pattern for names of queues and exchanges; empty: none, .* : all')}
        {field('write', 'Send to', 'exchanges to publish to; queues to bind')}
        {field('read', 'Receive from', 'queues to consume from; exchanges to bind to')}
        <Matches vhost={vhost} patterns={{ configure, write, read }} />
      </Form>
    </Panel>
  )
}

export function TopicForm({ user }: { readonly user: string }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [exchange, setExchange] = useState('amq.topic')
  const [write, setWrite] = useState('.*')
  const [read, setRead] = useState('.*')
  return (
    <Panel title={`Limit the routing keys of ${user}`}>
      <Form
        action="Save limit"
        request={{ method: 'PUT', path: apiPath('topic-permissions', vhost, user), body: { exchange, write, read } }}
        ctl={['set_topic_permissions', '-p', vhost, user, exchange, write, read]}
        onDone={closeForm}
      >
        <VhostField vhost={vhost} onChange={setVhost} />
        <TextField label="Topic exchange" value={exchange} onChange={setExchange} isRequired />
        <TextField label="Keys to send with" help="a pattern" isCode value={write} onChange={setWrite} />
        <TextField label="Keys to bind with" help="a pattern" isCode value={read} onChange={setRead} />
      </Form>
    </Panel>
  )
}

/** Forms for a user's permissions and topic permissions. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { closeForm, Panel } from '../../../parts/form/panel.tsx'
import { useVhost, VhostField } from '../../../parts/form/vhost-choice.tsx'
import { address } from '../../../state/address-bar.ts'
import { apiPath } from '../../../state/api.ts'
import type { Permission } from '../../../state/api-types.ts'
import { vhosts } from '../../../state/cluster.ts'
import { ctlWords } from '../../../text/shell.ts'
import { Matches } from './permission-matches.tsx'
import { PRESET_CHOICES, PRESETS, type PresetName, presetOf } from './permission-presets.ts'

type Preset = PresetName | 'own'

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
  const [patterns, setPatterns] = useState<Omit<Permission, 'user' | 'vhost'>>(
    () => permissions.find((one) => one.vhost === asked) ?? PRESETS.all,
  )
  const { configure, write, read } = patterns
  const preset: Preset = presetOf(patterns) ?? 'own'
  const field = (id: 'configure' | 'write' | 'read', label: string, help: string): JSX.Element => (
    <TextField
      label={label}
      help={help}
      isCode
      value={patterns[id]}
      onChange={(text) => setPatterns({ configure, write, read, [id]: text })}
    />
  )
  return (
    <Panel title={`Permissions of ${user}`}>
      <Form
        action="Set permissions"
        request={{ method: 'PUT', path: apiPath('permissions', vhost, user), body: { configure, write, read } }}
        ctl={ctlWords('set_permissions', [user, configure, write, read], { vhost })}
        onDone={closeForm}
      >
        <VhostField vhost={vhost} onChange={setVhost} />
        <ChoiceField
          label="Preset"
          value={preset}
          values={[...PRESET_CHOICES, ['own', 'custom patterns']]}
          onChange={(name) => {
            if (name !== 'own') setPatterns(PRESETS[name])
          }}
        />
        {field(
          'configure',
          'Configure',
          'Regular expression for the queues and exchanges that the user can declare and delete. Empty matches nothing; .* matches everything.',
        )}
        {field('write', 'Write', 'Exchanges to publish to, and queues to bind.')}
        {field('read', 'Read', 'Queues to consume from, and exchanges to bind to.')}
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
    <Panel title={`Topic permissions of ${user}`}>
      <Form
        action="Set topic permissions"
        request={{ method: 'PUT', path: apiPath('topic-permissions', vhost, user), body: { exchange, write, read } }}
        ctl={ctlWords('set_topic_permissions', [user, exchange, write, read], { vhost })}
        onDone={closeForm}
      >
        <VhostField vhost={vhost} onChange={setVhost} />
        <TextField label="Topic exchange" value={exchange} onChange={setExchange} isRequired />
        <TextField
          label="Write routing keys"
          apiKey="write"
          help="Regular expression."
          isCode
          value={write}
          onChange={setWrite}
        />
        <TextField
          label="Read routing keys"
          apiKey="read"
          help="Regular expression."
          isCode
          value={read}
          onChange={setRead}
        />
      </Form>
    </Panel>
  )
}

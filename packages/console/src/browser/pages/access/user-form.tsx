import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, replaceWarning } from '../../parts/form/form.tsx'
import { closeForm, Panel } from '../../parts/form/panel.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import type { UserRecord } from '../../state/api-types.ts'
import { vhosts } from '../../state/cluster.ts'
import { hashOf } from '../../text/address.ts'
import { ctlWords } from '../../text/shell.ts'
import { visibleText } from '../../text/visible-text.ts'
import { PRESET_CHOICES, PRESETS, type PresetName } from './permissions/permission-presets.ts'

const TAGS: readonly (readonly [tag: string, gives: string])[] = [
  ['management', 'Console access for the user’s own vhosts.'],
  ['policymaker', 'As management, and can manage policies and parameters.'],
  ['monitoring', 'As management, and can see all connections and nodes.'],
  ['administrator', 'Full access.'],
]

type Secret = 'keep' | 'set' | 'none'

export function UserForm({ user }: { readonly user: UserRecord | undefined }): JSX.Element {
  const [name, setName] = useState(user?.name ?? '')
  const [secret, setSecret] = useState<Secret>(user === undefined ? 'set' : 'keep')
  const [password, setPassword] = useState('')
  const [tags, setTags] = useState<readonly string[]>(user?.tags ?? [])
  const [vhost, setVhost] = useState('')
  const [preset, setPreset] = useState<PresetName>('all')
  const others = tags.filter((tag) => !TAGS.some(([known]) => known === tag))
  const credentials = { keep: { password_hash: user?.password_hash }, set: { password }, none: {} }[secret]
  const choices = [
    ...(user === undefined ? [] : [['keep', 'Keep the current password'] as const]),
    ['set', 'Set a password'] as const,
    ['none', 'No password (disables password authentication)'] as const,
  ]
  return (
    <Panel title={user === undefined ? 'Add a user' : `Edit ${user.name}`}>
      <Form
        action={user === undefined ? 'Add user' : 'Save user'}
        request={{ method: 'PUT', path: apiPath('users', name), body: { ...credentials, tags: tags.join(',') } }}
        next={
          vhost === ''
            ? undefined
            : { method: 'PUT', path: apiPath('permissions', vhost, name), body: { ...PRESETS[preset] } }
        }
        confirmation={() => (user === undefined ? replaceWarning('user', name, 'api/users') : undefined)}
        nextCtl={commandsOf({ name, isNew: user === undefined, secret, tags, vhost, preset })}
        problem={secret === 'set' && password === '' ? 'Enter a password.' : undefined}
        onDone={() => (user === undefined ? go(hashOf(['users', name])) : closeForm())}
      >
        {user === undefined ? <TextField label="Name" value={name} onChange={setName} isRequired /> : null}
        <ChoiceField label="Password" value={secret} values={choices} onChange={setSecret} />
        {secret === 'set' ? <TextField label="New password" value={password} onChange={setPassword} isSecret /> : null}
        {user === undefined ? (
          <ChoiceField
            label="Virtual host"
            help="You can add more vhosts and custom patterns on the user’s page."
            value={vhost}
            values={[['', 'none'], ...vhosts.value.map((one) => [one, `vhost ${visibleText(one)}`] as const)]}
            onChange={setVhost}
          />
        ) : null}
        {vhost === '' ? null : (
          <ChoiceField label="Permissions" value={preset} values={PRESET_CHOICES} onChange={setPreset} />
        )}
        <fieldset class="form">
          <legend>Tags</legend>
          {TAGS.map(([tag, gives]) => (
            <CheckField
              key={tag}
              label={tag}
              help={gives}
              value={tags.includes(tag)}
              onChange={(isOn) => setTags(isOn ? [...tags, tag] : tags.filter((one) => one !== tag))}
            />
          ))}
        </fieldset>
        {others.length === 0 ? null : <p class="quiet">Other tags: {others.join(', ')}</p>}
      </Form>
    </Panel>
  )
}

interface Typed {
  readonly name: string
  readonly isNew: boolean
  readonly secret: Secret
  readonly tags: readonly string[]
  readonly vhost: string
  readonly preset: PresetName
}

/** `ctl` prompts for the password, because the commands omit it. */
function commandsOf({ name, isNew, secret, tags, vhost, preset }: Typed): readonly (readonly string[])[] {
  const { configure, write, read } = PRESETS[preset]
  return [
    ...(isNew ? [ctlWords('add_user', secret === 'none' ? [name, ''] : [name])] : []),
    ...(!isNew && secret === 'set' ? [ctlWords('change_password', [name])] : []),
    ...(secret === 'none' ? [ctlWords('clear_password', [name])] : []),
    ctlWords('set_user_tags', [name, ...tags]),
    ...(vhost === '' ? [] : [ctlWords('set_permissions', [name, configure, write, read], { vhost })]),
  ]
}

/** Tables and forms for permissions and topic permissions. */

import type { MatchedObjects, TopicPermission } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { checkedDeleteStep, confirmAction } from '../../../parts/confirmation.tsx'
import { useDraft } from '../../../parts/form/draft.ts'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form, formHref, Panel } from '../../../parts/form/form.tsx'
import { useVhost, VhostField } from '../../../parts/form/vhost-choice.tsx'
import type { Column } from '../../../parts/list/column.tsx'
import { Table } from '../../../parts/list/table.tsx'
import { Code, Name, ObjectLink } from '../../../parts/name.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { address } from '../../../state/address-bar.ts'
import { apiPath } from '../../../state/api.ts'
import type { Permission } from '../../../state/api-types.ts'
import { vhosts } from '../../../state/cluster.ts'
import type { Access } from '../../../state/permissions.ts'
import { usePreview } from '../../../state/preview.ts'
import { hashOf } from '../../../text/address.ts'
import { countText } from '../../../text/amounts.ts'
import { ctlWords } from '../../../text/shell.ts'
import { PRESET_CHOICES, PRESETS, type PresetName, presetOf } from './permission-presets.ts'

/** The first column: users on a vhost's page, vhosts on a user's page. */
type End = 'user' | 'vhost'

function patternText(pattern: string): JSX.Element {
  if (pattern === '.*') return <span>all</span>
  if (pattern === '' || pattern === '^$') return <span class="quiet">none</span>
  return <Code text={pattern} />
}

function endColumn(end: End): Column<Pick<Permission, End>> {
  return {
    id: 'end',
    title: end === 'user' ? 'User' : 'Virtual host',
    isHead: true,
    cell: ({ [end]: name }) => <ObjectLink to={hashOf([`${end}s`, name])} name={name} />,
  }
}

const ACCESSES = [
  ['configure', 'Configure'],
  ['write', 'Write'],
  ['read', 'Read'],
] as const

/** Replaces the three columns where they do not fit. */
function PatternLines({ permission }: { readonly permission: Permission }): JSX.Element {
  return (
    <>
      {ACCESSES.map(([id, title]) => (
        <small key={id} class="quiet in-vhost">
          {title}: {patternText(permission[id])}
        </small>
      ))}
    </>
  )
}

export function PermissionTable({ permissions, end }: { permissions: readonly Permission[]; end: End }): JSX.Element {
  if (permissions.length === 0) return <p class="quiet">None.</p>
  const head: Column<Permission> = endColumn(end)
  const pattern = (id: 'configure' | 'write' | 'read', title: string): Column<Permission> => ({
    id,
    title,
    cell: (permission) => patternText(permission[id]),
  })
  const columns: readonly Column<Permission>[] = [
    {
      ...head,
      cell: (permission) => (
        <>
          {head.cell(permission)}
          <PatternLines permission={permission} />
        </>
      ),
    },
    ...ACCESSES.map(([id, title]) => pattern(id, title)),
    {
      id: 'clear',
      title: '',
      isMain: true,
      cell: (permission) => (
        <>
          {end === 'vhost' ? (
            <a class="button plain small" href={formHref('permit', permission.vhost)}>
              Edit
            </a>
          ) : null}
          <button type="button" class="plain small" onClick={() => confirmClear(permission)}>
            Clear
          </button>
        </>
      ),
    },
  ]
  return (
    <Table label="Permissions" columns={columns} rows={permissions} keyOf={({ user, vhost }) => `${user} ${vhost}`} />
  )
}

function confirmClear({ user, vhost }: Permission): void {
  confirmAction({
    title: `Clear the permissions of ${user} in vhost ${vhost}?`,
    button: 'Clear',
    steps: [checkedDeleteStep(user, apiPath('permissions', vhost, user))],
  })
}

export function TopicTable({ permissions, end }: { permissions: readonly TopicPermission[]; end: End }): JSX.Element {
  if (permissions.length === 0) return <p class="quiet">None. Routing keys are not restricted.</p>
  const columns: readonly Column<TopicPermission>[] = [
    endColumn(end),
    { id: 'exchange', title: 'Exchange', isMain: true, cell: ({ exchange }) => <Name text={exchange} /> },
    { id: 'write', title: 'Write routing keys', isMain: true, cell: ({ write }) => patternText(write) },
    { id: 'read', title: 'Read routing keys', isMain: true, cell: ({ read }) => patternText(read) },
    {
      id: 'clear',
      title: '',
      isMain: true,
      cell: ({ user, vhost, exchange }) => (
        <button
          type="button"
          class="plain small"
          onClick={() =>
            confirmAction({
              title: `Clear the topic permissions of ${user} on ${exchange}?`,
              button: 'Clear topic permissions',
              steps: [checkedDeleteStep(exchange, apiPath('topic-permissions', vhost, user, exchange))],
            })
          }
        >
          Clear
        </button>
      ),
    },
  ]
  return (
    <Table
      label="Topic permissions"
      columns={columns}
      rows={permissions}
      keyOf={({ user, vhost, exchange }) => `${user} ${vhost} ${exchange}`}
    />
  )
}

type Preset = PresetName | 'own'

const EDITING = 'The user already has these permissions. Saving replaces them.'

export function PermissionForm({
  user,
  permissions,
}: {
  readonly user: string
  readonly permissions: readonly Permission[]
}): JSX.Element {
  const asked = address.value.query['of']
  const free = vhosts.value.find((name) => !permissions.some((one) => one.vhost === name))
  const [vhost, setVhost] = useDraft(user, asked ?? free ?? vhosts.value[0] ?? '/')
  const present = permissions.find((one) => one.vhost === vhost)
  const [patterns, setPatterns] = useDraft<Omit<Permission, 'user' | 'vhost'>>(present?.vhost, present ?? PRESETS.all)
  const { configure, write, read } = patterns
  const preset: Preset = presetOf(patterns) ?? 'own'
  const field = (id: 'configure' | 'write' | 'read', label: string, help: string): JSX.Element => (
    <TextField
      label={label}
      field={id}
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
        effectsDialog={{ title: `Change the permissions of ${user}?`, vhost, button: 'Set permissions' }}
        ctl={ctlWords('set_permissions', [user, configure, write, read], { vhost })}
      >
        <VhostField vhost={vhost} onChange={setVhost} />
        {present === undefined ? null : <p class="quiet">{EDITING}</p>}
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

export function TopicForm({
  user,
  permissions,
}: {
  readonly user: string
  readonly permissions: readonly TopicPermission[]
}): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [exchange, setExchange] = useState('amq.topic')
  const present = permissions.find((one) => one.vhost === vhost && one.exchange === exchange)
  const object = present && JSON.stringify([vhost, exchange])
  const [write, setWrite] = useDraft(object, present?.write ?? '.*')
  const [read, setRead] = useDraft(object, present?.read ?? '.*')
  return (
    <Panel title={`Topic permissions of ${user}`}>
      <Form
        action="Set topic permissions"
        request={{ method: 'PUT', path: apiPath('topic-permissions', vhost, user), body: { exchange, write, read } }}
        effectsDialog={{ title: `Change the topic permissions of ${user}?`, vhost, button: 'Set topic permissions' }}
        ctl={ctlWords('set_topic_permissions', [user, exchange, write, read], { vhost })}
      >
        <VhostField vhost={vhost} onChange={setVhost} />
        <TextField label="Topic exchange" value={exchange} onChange={setExchange} isRequired isTrimmed />
        {present === undefined ? null : <p class="quiet">{EDITING}</p>}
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

const TITLES: Readonly<Record<Access, string>> = {
  configure: 'Configure',
  write: 'Write',
  read: 'Read',
}
const SHOWN_MAX = 12

interface MatchesProps {
  readonly vhost: string
  readonly patterns: Readonly<Record<Access, string>>
}

/** Previews the queues and exchanges that permission patterns match. */
function Matches({ vhost, patterns }: MatchesProps): JSX.Element | null {
  const { value, error } = usePreview<Readonly<Record<Access, MatchedObjects>>>('api/permission-preview', {
    vhost,
    ...patterns,
  })
  if (error !== undefined && error.status === 400) return <Notice tone="fair" title={error.message} />
  if (value === undefined) return null
  return (
    <section class="preview" aria-label="Permission preview" aria-live="polite">
      <h3>Matching queues and exchanges</h3>
      <ul>
        {(['configure', 'write', 'read'] as const).map((action) => {
          const { queues, exchanges, total } = value[action]
          const names = [...queues, ...exchanges.filter((name) => name !== '')].slice(0, SHOWN_MAX)
          return (
            <li key={action}>
              {TITLES[action]} <b>{countText(total)}</b>{' '}
              <small class="quiet">
                <Name text={names.join(', ') + (total > names.length ? ' …' : '')} />
              </small>
            </li>
          )
        })}
      </ul>
    </section>
  )
}

/** The vhost list, a vhost’s page, and the form that adds or edits a vhost. */

import type { Vhost } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Facts, Section, Stats } from '../../parts/facts.tsx'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, Panel, replaceWarning } from '../../parts/form/form.tsx'
import { GapNote } from '../../parts/gaps.tsx'
import { type Column, countColumn, rateColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, ObjectLink, State } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { type Permission, rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator, isMonitor } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { ctlWords } from '../../text/shell.ts'
import { LIMITS, type LimitUsage } from './limits/known-limits.ts'
import { LimitMeter, Limits } from './limits/limits.tsx'
import { PermissionTable } from './permissions/permissions.tsx'

type Usages = ReadonlyMap<string | undefined, LimitUsage>

/** The limits shown as columns by default. */
const USUAL = ['max-connections', 'max-queues', 'max-length-bytes']

function vhostState({ cluster_state: states = {} }: Vhost): string {
  const all = Object.values(states)
  return all.every((state) => state === 'running')
    ? 'running'
    : all.some((state) => state === 'running')
      ? 'partly running'
      : 'stopped'
}

function columns(usages: Usages): readonly Column<Vhost>[] {
  const number = (id: 'messages_ready' | 'messages_unacknowledged', title: string): Column<Vhost> =>
    countColumn(id, title, { isMain: id === 'messages_ready', cell: (vhost) => <Count of={vhost[id] ?? 0} /> })

  const limits = LIMITS.filter(({ of }) => of.includes('vhost')).map(
    (known): Column<Vhost> => ({
      id: known.name,
      title: known.title,
      isNumber: true,
      isExtra: !USUAL.includes(known.name),
      cell: ({ name }) => <LimitMeter known={known} usage={usages.get(name)} />,
      text: ({ name }) => usages.get(name)?.used[known.name],
    }),
  )
  return [
    textColumn('name', 'Name', {
      isHead: true,
      cell: ({ name }) =>
        isAdministrator.value ? <ObjectLink to={hashOf(['vhosts', name])} name={name} /> : <Name text={name} />,
    }),
    textColumn('description', 'Description'),
    {
      id: 'state',
      title: 'State',
      fields: ['cluster_state'],
      isMain: true,
      cell: (vhost) => <State state={vhostState(vhost)} />,
      text: vhostState,
    },
    number('messages_ready', 'Ready'),
    number('messages_unacknowledged', 'Unacked'),
    rateColumn('publish', 'Incoming'),
    rateColumn('deliver_get', 'Outgoing'),
    ...limits,
  ]
}

export function VhostsPage(): JSX.Element {
  const usages = useLive<readonly LimitUsage[]>('api/limits/vhosts').value ?? []
  return (
    <>
      <ListPage<Vhost>
        dependsOn={isMonitor.value ? ['nodes'] : ['nodes', 'vhosts']}
        noun="vhost"
        title="Virtual hosts"
        path="api/vhosts"
        sort="name"
        columns={columns(new Map(usages.map((usage) => [usage.vhost, usage])))}
        keyOf={({ name }) => name}
        nameOf={({ name }) => name}
        actions={
          <>
            <a class="button" href={hashOf(['limits'])}>
              Limits
            </a>
            {isAdministrator.value ? <FormLink form="add">Add a virtual host</FormLink> : null}
          </>
        }
        empty={<p>You have no access to any virtual host. Ask an administrator for permissions.</p>}
      />
      <FormSlot form="add" isAllowed={isAdministrator.value}>
        <VhostForm vhost={undefined} />
      </FormSlot>
    </>
  )
}

function VhostForm({ vhost }: { readonly vhost: Vhost | undefined }): JSX.Element {
  const [name, setName] = useState(vhost?.name ?? '')
  const [description, setDescription] = useState(vhost?.description ?? '')
  const [tags, setTags] = useState(vhost?.tags?.join(', ') ?? '')
  const [type, setType] = useState<'classic' | 'quorum'>('classic')
  const [isTraced, setTraced] = useState(vhost?.tracing === true)
  const body = {
    description,
    tags,
    tracing: isTraced,
    ...(vhost === undefined && type === 'quorum' ? { default_queue_type: type } : {}),
  }
  const options = {
    description: description || undefined,
    tags: tags || undefined,
    'default-queue-type': type === 'quorum' && type,
  }
  return (
    <Panel title={vhost === undefined ? 'Add a virtual host' : `Edit ${vhost.name}`}>
      <Form
        action={vhost === undefined ? 'Add virtual host' : 'Save virtual host'}
        request={{ method: 'PUT', path: apiPath('vhosts', name), body }}
        ctl={vhost === undefined ? ctlWords('add_vhost', [name], options) : undefined}
        confirmation={() => (vhost === undefined ? replaceWarning('vhost', name, 'api/vhosts') : undefined)}
        nextCtl={
          isTraced === (vhost?.tracing === true)
            ? []
            : [ctlWords(isTraced ? 'trace_on' : 'trace_off', [], { vhost: name })]
        }
      >
        {vhost === undefined ? (
          <TextField
            label="Name"
            help="You get full permissions in the new vhost. Other users need permissions to access it."
            value={name}
            onChange={setName}
            isTrimmed
            field="name"
            isRequired
          />
        ) : null}
        <TextField label="Description" value={description} onChange={setDescription} />
        <TextField label="Tags" help="Comma-separated." value={tags} onChange={setTags} />
        {vhost === undefined ? (
          <ChoiceField
            label="Default queue type"
            apiKey="default_queue_type"
            value={type}
            values={[
              ['classic', 'classic'],
              ['quorum', 'quorum (replicated)'],
            ]}
            onChange={setType}
          />
        ) : null}
        <CheckField
          label="Trace messages"
          apiKey="tracing"
          help="Copies every message to the exchange amq.rabbitmq.trace."
          value={isTraced}
          onChange={setTraced}
        />
      </Form>
    </Panel>
  )
}

export function VhostPage({ name }: { readonly name: string }): JSX.Element {
  const { value: vhost, error } = useLive<Vhost>(withQuery(apiPath('vhosts', name), UNKNOWN_RATES))
  const permissions = useLive<readonly Permission[]>(apiPath('vhosts', name, 'permissions'))
  return (
    <>
      <PageHead
        above={['Virtual hosts', hashOf(['vhosts'])]}
        name={name}
        tags={vhost === undefined ? null : <State state={vhostState(vhost)} />}
        actions={
          vhost === undefined ? null : (
            <>
              <a class="button" href={hashOf(['queues'], { vhost: name })}>
                Queues
              </a>
              <FormLink form="change">Edit</FormLink>
              <button type="button" class="danger" onClick={() => confirmDelete(name)}>
                Delete
              </button>
            </>
          )
        }
      />
      <LoadState value={vhost} error={error} what={`vhost ${name}`} name={name} />
      {vhost === undefined ? null : (
        <>
          <Stats
            stats={[
              { name: 'Ready', value: countText(vhost.messages_ready ?? 0) },
              { name: 'Unacknowledged', value: countText(vhost.messages_unacknowledged ?? 0) },
              { name: 'Incoming', value: <PerSecond of={rateOrZero(vhost.message_stats, 'publish')} /> },
              { name: 'Outgoing', value: <PerSecond of={rateOrZero(vhost.message_stats, 'deliver_get')} /> },
              { name: 'Users', value: countText(permissions.value?.length) },
            ]}
          />
          <GapNote dependsOn={['nodes']} />
          <Section title="Permissions">
            <LoadState {...permissions} what="permissions" />
            {permissions.value === undefined ? null : <PermissionTable permissions={permissions.value} end="user" />}
          </Section>
          <div class="columns">
            <Section title="Limits">
              <Limits kind="vhost" name={name} />
            </Section>
            <Section title="Virtual host">
              <Facts
                facts={[
                  ['Description', vhost.description || 'none'],
                  ['Tags', vhost.tags?.join(', ') || 'none'],
                  [
                    'Default queue type',
                    vhost.default_queue_type === 'undefined' ? 'classic' : vhost.default_queue_type,
                  ],
                  ['State by node', <NodeStates key="n" vhost={vhost} />],
                  ['Tracing', vhost.tracing === true ? 'on' : 'off'],
                ]}
              />
            </Section>
          </div>
          <FormSlot form="change" isAllowed={isAdministrator.value}>
            <VhostForm vhost={vhost} />
          </FormSlot>
        </>
      )}
    </>
  )
}

function NodeStates({ vhost: { cluster_state: states = {} } }: { readonly vhost: Vhost }): JSX.Element {
  return (
    <ul class="plain">
      {Object.entries(states).map(([node, state]) => (
        <li key={node}>
          {node} <State state={state} />
        </li>
      ))}
    </ul>
  )
}

function confirmDelete(name: string): void {
  confirmAction({
    title: `Delete vhost ${name}?`,
    lines: ['The vhost’s exchanges, bindings, policies and permissions will be deleted.'],
    typed: name,
    button: 'Delete vhost',
    steps: [checkedDeleteStep(name, apiPath('vhosts', name))],
    onSuccess: () => go(hashOf(['vhosts'])),
  })
}

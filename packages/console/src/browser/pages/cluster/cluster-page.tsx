/** The cluster page: members, resource usage and cluster-wide settings. */

import type { ListedFinding, SalvageReport } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Count } from '../../parts/amount.tsx'
import { Section } from '../../parts/facts.tsx'
import { useDraft } from '../../parts/form/draft.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, Panel } from '../../parts/form/form.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, QueueLink, State, Tag } from '../../parts/name.tsx'
import { Failure, Loading, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { COLOURS, type Colour, clusterColour, clusterName, hasNodes } from '../../state/cluster.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { ctlWords } from '../../text/shell.ts'
import { FindingNotice } from '../findings/findings.tsx'
import {
  type ClusterFacts,
  type ClusterMember,
  clusterSummary,
  separations,
  unsafeToStopReason,
} from './cluster-text.ts'
import { FailureDomainTable } from './failure-domains.tsx'
import { NodeTable } from './nodes.tsx'
import { StandbySite } from './standby-site.tsx'

function NameForm(): JSX.Element {
  const [name, setName] = useDraft('cluster', clusterName.value)
  return (
    <Panel title="Cluster name">
      <Form
        action="Save name"
        request={{ method: 'PUT', path: 'api/cluster-name', body: { name } }}
        ctl={ctlWords('set_cluster_name', [name])}
      >
        <TextField
          label="Name"
          help="Shown on every page and in confirmations, and reported to clients."
          value={name}
          onChange={setName}
          isTrimmed
          field="name"
          isRequired
        />
      </Form>
    </Panel>
  )
}

function RebalanceForm(): JSX.Element {
  const [repairs, setRepairs] = useState(false)
  const path = `api/rebalance/queues${repairs ? '?repair=true' : ''}`
  return (
    <Panel title="Rebalance queue leaders">
      <Form
        action="Rebalance"
        request={{ method: 'POST', path }}
        ctl={['rebalance', 'all', ...(repairs ? ['--repair'] : [])]}
      >
        <p class="quiet">
          Moves the leaders of replicated queues until each node has about the same number. If nodes have zones or
          machines, replicas are spread over them first. Rebalancing runs in the background; the “Leaders” column shows
          the progress.
        </p>
        <CheckField
          label="Restore missing replicas"
          apiKey="repair"
          help="Use this after a node was replaced."
          value={repairs}
          onChange={setRepairs}
        />
      </Form>
    </Panel>
  )
}

function ColourForm(): JSX.Element {
  const [colour, setColour] = useDraft<Colour | ''>('cluster', clusterColour.value ?? '')
  const path = 'api/global-parameters/console_colour'
  return (
    <Panel title="Header colour">
      <Form
        action="Save colour"
        request={colour === '' ? { method: 'DELETE', path } : { method: 'PUT', path, body: { value: colour } }}
        ctl={
          colour === ''
            ? ['clear_global_parameter', 'console_colour']
            : ['set_global_parameter', 'console_colour', JSON.stringify(colour)]
        }
        problem={colour === '' && clusterColour.value === undefined ? 'Choose a colour.' : undefined}
      >
        <ChoiceField
          label="Colour"
          apiKey="console_colour"
          help="Applies to all users. Use it to distinguish production from test clusters."
          value={colour}
          values={[['', 'derived from the cluster name'], ...COLOUR_NAMES]}
          onChange={setColour}
        />
      </Form>
    </Panel>
  )
}

const COLOUR_NAMES = (Object.keys(COLOURS) as Colour[]).map((name) => [name, `${COLOURS[name].sign} ${name}`] as const)

export function ClusterPage(): JSX.Element {
  const { value: facts, error } = useLive<ClusterFacts>('api/cluster')
  return (
    <>
      <header class="page-head">
        <h1>Cluster</h1>
        <div class="actions">
          {isAdministrator.value ? (
            <>
              {hasNodes.value ? <FormLink form="rebalance">Rebalance</FormLink> : null}
              <FormLink form="colour">Set header colour</FormLink>
              <FormLink form="name">Rename cluster</FormLink>
            </>
          ) : null}
        </div>
      </header>
      {facts === undefined ? (
        error === undefined ? (
          <Loading />
        ) : (
          <Failure error={error} what="cluster" />
        )
      ) : (
        <Members facts={facts} />
      )}
      {facts?.standby === undefined ? null : <StandbySite facts={facts.standby} />}
      <Section title="Resources">
        <NodeTable />
      </Section>
      <FormSlot form="colour" isAllowed={isAdministrator.value}>
        <ColourForm />
      </FormSlot>
      <FormSlot form="rebalance" isAllowed={isAdministrator.value}>
        <RebalanceForm />
      </FormSlot>
      <FormSlot form="name" isAllowed={isAdministrator.value}>
        <NameForm />
      </FormSlot>
    </>
  )
}

/** These findings apply while all nodes are healthy, so nothing else on the page would show them. */
const WEAKER_GUARANTEES: readonly ListedFinding['type'][] = ['too_few_disc_nodes', 'no_witness', 'upgrade_unfinished']

function Members({ facts }: { readonly facts: ClusterFacts }): JSX.Element {
  const { tone, text } = clusterSummary(facts)
  const findings = useLive<readonly ListedFinding[]>('api/findings').value ?? []
  const weaker = findings.filter(({ type }) => WEAKER_GUARANTEES.includes(type))
  return (
    <>
      {weaker.map((finding) => (
        <FindingNotice key={finding.type} finding={finding} isOwn />
      ))}
      <Notice tone={tone === 'good' && weaker.length > 0 ? 'plain' : tone} title={text} />
      {separations(facts).map(({ text: apart, sinceMs }) => (
        <Notice
          key={apart}
          tone="bad"
          title={
            sinceMs === undefined ? (
              `${apart}.`
            ) : (
              <>
                {apart}, since <At ms={sinceMs} />.
              </>
            )
          }
        />
      ))}
      <Section title="Members">
        <Table label="Members" columns={memberColumns(facts)} rows={facts.members} keyOf={({ name }) => name} />
      </Section>
      {facts.failure_domains === undefined ? null : <FailureDomainTable report={facts.failure_domains} />}
      <SavedMessages members={facts.members} />
    </>
  )
}

function stateWord({ running, maintenance, degraded, view }: ClusterMember): string {
  if (!running) return 'down'
  if (view === null) return 'unreachable'
  if (view.partition === 'paused') return 'paused'
  if (view.partition === 'alone') return 'partitioned'
  if (degraded) return `${degraded.state} ${degraded.part}`
  return maintenance ? 'in maintenance' : 'running'
}

function memberColumns({ metadata_leader: leader }: ClusterFacts): readonly Column<ClusterMember>[] {
  return [
    {
      id: 'name',
      title: 'Name',
      isHead: true,
      cell: ({ name, type }) => (
        <span class="tags">
          <ObjectLink to={hashOf(['nodes', name])} name={name} />
          {type === 'ram' ? <Tag text="ram" tone="quiet" /> : null}
          {name === leader ? <Tag text="metadata leader" /> : null}
        </span>
      ),
    },
    { id: 'state', title: 'State', isMain: true, cell: (member) => <State state={stateWord(member)} /> },
    numberColumn('led', 'Leaders', ({ queues_led: count }) => <Count of={count} />),
    {
      id: 'mirrors',
      title: 'Replicas in sync',
      isNumber: true,
      cell: ({ mirrors, mirrors_in_sync: inSync }) =>
        inSync === mirrors ? (
          <Count of={mirrors} />
        ) : (
          <Tag text={`${countText(inSync)} of ${countText(mirrors)}`} tone="fair" />
        ),
    },
    numberColumn('connections', 'Connections', ({ state }) => <Count of={state?.connections} />),
    {
      id: 'stop',
      title: 'Safe to stop',
      isMain: true,
      cell: (member) =>
        !member.running ? null : member.may_be_stopped ? (
          <Tag text="yes" tone="good" />
        ) : (
          <>
            <Tag text={`no: ${unsafeToStopReason(member)}`} tone="fair" />
            <StoppingQueues member={member} />
          </>
        ),
    },
  ]
}

function StoppingQueues({ member }: { readonly member: ClusterMember }): JSX.Element | null {
  const { stopping_examples: examples, queues_stopping: count } = member
  if (examples.length === 0) return null
  return (
    <ul class="plain">
      {examples.map((queue) => (
        <li key={JSON.stringify(queue)}>
          <QueueLink {...queue} />
        </li>
      ))}
      {count > examples.length ? <li class="quiet">and {countText(count - examples.length)} more</li> : null}
    </ul>
  )
}

type NodeSalvageReport = SalvageReport & { readonly node: string }

/** These must match the reasons that the node reports. */
const NO_QUEUE = 'there is no such queue'
const AS_CONFIGURED = 'as configured'

const COLUMNS: readonly Column<NodeSalvageReport>[] = [
  {
    id: 'queue',
    title: 'Queue',
    isHead: true,
    cell: ({ vhost, queue }) => (queue === '' ? '(unnamed)' : <QueueLink vhost={vhost} name={queue} />),
  },
  { id: 'node', title: 'Node', cell: ({ node }) => <Name text={node} /> },
  numberColumn('messages', 'Messages', ({ messages }) => countText(messages), { isMain: true }),
  { id: 'way', title: 'Republishing', isMain: true, cell: (salvaged) => <RepublishStatus salvaged={salvaged} /> },
  { id: 'file', title: 'File', cell: ({ file }) => <Name text={file} /> },
]

function RepublishStatus({
  salvaged: { state, reason, vhost, queue },
}: {
  readonly salvaged: NodeSalvageReport
}): JSX.Element {
  if (state === 'publishing') return <>In progress.</>
  if (state === 'kept' && reason !== AS_CONFIGURED) return <Name text={`Manual: ${reason}.`} />
  if (state === 'kept') return <>Manual, because cluster_partition_handling.autoheal.salvage is set to keep.</>
  if (reason !== NO_QUEUE || queue === '')
    return (
      <>
        Will be retried automatically: <Name text={reason} />.
      </>
    )
  return (
    <>
      Waiting for the queue to exist: <a href={hashOf(['queues'], { form: 'add', vhost, of: queue })}>add the queue</a>.
    </>
  )
}

/** Messages saved from the losing side of a partition, and the state of their republishing. */
function SavedMessages({ members }: { readonly members: readonly ClusterMember[] }): JSX.Element | null {
  const salvaged = members.flatMap(({ name: node, state }) =>
    (state?.kept_aside ?? []).map((one) => ({ ...one, node })),
  )
  if (salvaged.length === 0) return null
  return (
    <Section title="Messages saved for republishing after a partition">
      <Table label="Saved messages" columns={COLUMNS} rows={salvaged} keyOf={({ node, file }) => `${node} ${file}`} />
    </Section>
  )
}

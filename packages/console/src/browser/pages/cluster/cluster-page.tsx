/** The cluster page: members, resource usage and cluster-wide settings. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Section } from '../../parts/facts.tsx'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form } from '../../parts/form/form.tsx'
import { closeForm, FormLink, openForm, Panel } from '../../parts/form/panel.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Failure, Loading, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { COLOURS, type Colour, clusterColour, clusterName, hasNodes } from '../../state/cluster.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator } from '../../state/session.ts'
import { ctlWords } from '../../text/shell.ts'
import { type ClusterFacts, clusterSummary, separations } from './cluster-text.ts'
import { memberColumns } from './member-columns.tsx'
import { NodeTable } from './node-table.tsx'
import { SavedMessages } from './saved-messages.tsx'

function NameForm(): JSX.Element {
  const [name, setName] = useState(clusterName.value)
  return (
    <Panel title="Cluster name">
      <Form
        action="Save name"
        request={{ method: 'PUT', path: 'api/cluster-name', body: { name } }}
        ctl={ctlWords('set_cluster_name', [name])}
        onDone={closeForm}
      >
        <TextField
          label="Name"
          help="Shown on every page and in confirmations, and reported to clients."
          value={name}
          onChange={setName}
          isRequired
        />
      </Form>
    </Panel>
  )
}

function RebalanceForm(): JSX.Element {
  return (
    <Panel title="Rebalance queue leaders">
      <Form
        action="Rebalance"
        request={{ method: 'POST', path: 'api/rebalance/queues' }}
        ctl={['rebalance', 'all']}
        onDone={closeForm}
      >
        <p class="quiet">
          Moves the leaders of replicated queues until each node has about the same number. Rebalancing runs in the
          background; the “Leaders” column shows the progress.
        </p>
      </Form>
    </Panel>
  )
}

function ColourForm(): JSX.Element {
  const [colour, setColour] = useState<Colour | ''>(clusterColour.value ?? '')
  const path = 'api/global-parameters/console_colour'
  return (
    <Panel title="Cluster colour">
      <Form
        action="Save colour"
        request={colour === '' ? { method: 'DELETE', path } : { method: 'PUT', path, body: { value: colour } }}
        ctl={
          colour === ''
            ? ['clear_global_parameter', 'console_colour']
            : ['set_global_parameter', 'console_colour', JSON.stringify(colour)]
        }
        problem={colour === '' && clusterColour.value === undefined ? 'Choose a colour.' : undefined}
        onDone={closeForm}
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
              <FormLink form="colour">Colour</FormLink>
              <FormLink form="name">Rename</FormLink>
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
      <Section title="Resources">
        <NodeTable />
      </Section>
      {openForm() === 'colour' && isAdministrator.value ? <ColourForm /> : null}
      {openForm() === 'rebalance' && isAdministrator.value ? <RebalanceForm /> : null}
      {openForm() === 'name' && isAdministrator.value ? <NameForm /> : null}
    </>
  )
}

function Members({ facts }: { readonly facts: ClusterFacts }): JSX.Element {
  const { tone, text } = clusterSummary(facts)
  return (
    <>
      <Notice tone={tone} title={text} />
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
      <SavedMessages members={facts.members} />
    </>
  )
}

/** Plans a migration from RabbitMQ, or shows the progress of the current one. */
import type { MigratedQueue, MigrationPlan, MigrationProof, MigrationStatus } from '@warren/migration'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { confirmAction, deleteStep } from '../../parts/confirmation.tsx'
import { Section, Stats } from '../../parts/facts.tsx'
import { TextField } from '../../parts/form/fields.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, QueueLink, TextList } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { callApi, reasonOf } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { counted, countText } from '../../text/amounts.ts'
import { LinkTabs } from './link-tabs.tsx'

/** Keeps the table quick to render. */
const SHOWN_MAX = 200

type NumberField = 'messages_on_warren' | 'messages_on_rabbitmq' | 'consumers_on_warren' | 'consumers_on_rabbitmq'

const count = (id: NumberField, title: string, isMain = false): Column<MigratedQueue> => ({
  id,
  title,
  isNumber: true,
  isMain,
  cell: (queue) => <Count of={queue[id]} />,
})

const COLUMNS: readonly Column<MigratedQueue>[] = [
  {
    id: 'name',
    title: 'Queue',
    isHead: true,
    cell: ({ vhost, name }) => <QueueLink vhost={vhost} name={name} />,
  },
  {
    id: 'to',
    title: 'Direction',
    cell: ({ moves_to: to }) => (to === null ? 'not moving' : to === 'warren' ? 'to Warren' : 'to RabbitMQ'),
  },
  count('messages_on_rabbitmq', 'Messages in RabbitMQ', true),
  count('messages_on_warren', 'Messages in Warren', true),
  count('consumers_on_rabbitmq', 'Consumers on RabbitMQ'),
  count('consumers_on_warren', 'Consumers on Warren'),
  numberColumn('published', 'Published to RabbitMQ', ({ publish_rate_on_rabbitmq: rate }) => <PerSecond of={rate} />),
  { id: 'problem', title: 'Problem', cell: ({ problem }) => <Name text={problem ?? ''} /> },
]

export function MigrationPage(): JSX.Element {
  const { value: migration, error } = useLive<MigrationStatus | null>('api/migration?if-any=true')
  return (
    <>
      <LinkTabs />
      <header class="page-head">
        <h1>Migration</h1>
      </header>
      <LoadState value={migration} error={error} what="the migration" />
      {migration === undefined ? null : migration === null ? <MigrationPlanner /> : <Progress migration={migration} />}
    </>
  )
}

function Progress({
  migration: { from, target, since, queues, left, temporary_subscribers: subscribers },
}: {
  readonly migration: MigrationStatus
}): JSX.Element {
  const sum = (field: NumberField): string => countText(queues.reduce((total, queue) => total + queue[field], 0))
  // Queues with a problem come first, then those with the most messages on the source broker.
  const behind = target === 'warren' ? 'messages_on_rabbitmq' : 'messages_on_warren'
  const rows = queues.toSorted(
    (one, other) => Number(other.problem !== null) - Number(one.problem !== null) || other[behind] - one[behind],
  )
  return (
    <>
      {left.length === 0 ? (
        <Notice tone="good" title="Nothing remains on the source broker. You can finish the migration." />
      ) : (
        <Notice tone="fair" title="Remaining on the source broker:">
          <TextList lines={left} look="plain" />
        </Notice>
      )}
      <Subscribers subscribers={subscribers} />
      <MigrationSteps from={from} target={target} left={left} />
      <Stats
        stats={[
          { name: 'Messages in RabbitMQ', value: sum('messages_on_rabbitmq') },
          { name: 'Messages in Warren', value: sum('messages_on_warren') },
          { name: 'Consumers on RabbitMQ', value: sum('consumers_on_rabbitmq') },
          { name: 'Consumers on Warren', value: sum('consumers_on_warren') },
        ]}
      />
      <p class="lead">
        {target === 'warren' ? 'From' : 'Rolling back to'} <Name text={from} />, since <At ms={since} />
      </p>
      <Section title="Queues">
        <Table
          label="Queues"
          columns={COLUMNS}
          rows={rows.slice(0, SHOWN_MAX)}
          keyOf={({ vhost, name }) => JSON.stringify([vhost, name])}
        />
        {rows.length > SHOWN_MAX ? <p class="quiet">{countText(rows.length - SHOWN_MAX)} more are not shown.</p> : null}
      </Section>
    </>
  )
}

function Subscribers({
  subscribers,
}: {
  readonly subscribers: MigrationPlan['temporary_subscribers']
}): JSX.Element | null {
  if (subscribers.length === 0) return null
  const lines = subscribers.map(
    ({ broker, vhost, exchange, clients }) =>
      `${exchange} (vhost ${vhost}) on ${broker === 'warren' ? 'Warren' : 'RabbitMQ'}: ${clients.join(', ')}`,
  )
  return (
    <Notice
      tone="fair"
      title="Temporary queues receive only the publishes of their own broker. For each exchange, stop its publishers, move these subscribers, and then move the publishers:"
    >
      <TextList lines={lines} look="plain" />
    </Notice>
  )
}

interface StepsProps {
  readonly from: string
  readonly target: 'warren' | 'rabbitmq'
  readonly left: readonly string[]
}

/** Actions on a running migration: verify, roll back and finish. */
function MigrationSteps({ from, target, left }: StepsProps): JSX.Element {
  const [proof, setProof] = useState<MigrationProof | undefined>(undefined)
  const [state, setState] = useState('')
  const verify = (): void => {
    setState('Comparing both brokers. This can take half a minute …')
    callApi<MigrationProof>('api/migration/verification').then(
      (found) => {
        setProof(found)
        setState('')
      },
      (error: unknown) => setState(reasonOf(error)),
    )
  }
  return (
    <>
      <div class="actions lead">
        <button type="button" onClick={verify}>
          Verify
        </button>
        <button type="button" onClick={() => confirmReverse({ from, target })}>
          {target === 'warren' ? 'Roll back …' : 'Resume migration …'}
        </button>
        <button type="button" onClick={confirmHandover}>
          Hand over links …
        </button>
        <button type="button" onClick={() => confirmFinish(left)}>
          Finish …
        </button>
        <span role="status">{state}</span>
      </div>
      {proof === undefined ? null : <ProofNotice proof={proof} />}
    </>
  )
}

function ProofNotice({
  proof: { totals, not_moved, missing, unknown },
}: {
  readonly proof: MigrationProof
}): JSX.Element {
  const problems = [...missing, ...unknown]
  const title =
    missing.length > 0
      ? `${counted(totals.missing, 'message')} missing`
      : unknown.length > 0
        ? 'The verification is incomplete'
        : `All ${counted(totals.moved_to_warren + totals.moved_to_rabbitmq, 'message')} moved so far are accounted for`
  return (
    <Notice tone={missing.length > 0 ? 'bad' : unknown.length > 0 ? 'fair' : 'good'} title={title}>
      {problems.map((problem) => (
        <p key={problem}>
          <Name text={problem} />
        </p>
      ))}
      <p>
        Not moved yet: {countText(not_moved)}, of which {countText(totals.in_flight)} in flight. Duplicates: at most{' '}
        {countText(totals.duplicates)}.
      </p>
    </Notice>
  )
}

function confirmReverse({ from, target }: Pick<StepsProps, 'from' | 'target'>): void {
  const isBack = target === 'warren'
  confirmAction({
    title: isBack ? `Roll the migration back to ${from}?` : `Resume the migration from ${from}?`,
    lines: [
      'Messages will move in the opposite direction; none will be lost',
      'Afterwards, point the clients at the target broker',
    ],
    button: isBack ? 'Roll back' : 'Resume migration',
    steps: [
      {
        name: 'migration',
        run: () => callApi('api/migration', { method: 'PUT', body: { target: isBack ? 'rabbitmq' : 'warren' } }),
      },
    ],
  })
}

function confirmHandover(): void {
  confirmAction({
    title: 'Hand over the shovels and federation links?',
    lines: [
      'Links that read from other brokers will move to the target broker; some messages may arrive twice',
      'If the clients have moved, messages for downstream brokers will wait until you point those at the target broker',
    ],
    button: 'Hand over',
    steps: [{ name: 'migration', run: () => callApi('api/migration/handover', { method: 'POST' }) }],
  })
}

/** Finishing with data left on the source broker requires a typed confirmation. */
function confirmFinish(left: readonly string[]): void {
  const isForced = left.length > 0
  confirmAction({
    title: 'Finish the migration?',
    lines: isForced
      ? ['The following will remain on the source broker:', ...left]
      : [
          'Nothing remains on the source broker',
          'The migration’s shovels will be deleted; imported definitions will be kept',
        ],
    typed: isForced ? 'finish' : undefined,
    button: isForced ? 'Finish anyway' : 'Finish migration',
    steps: [deleteStep('migration', `api/migration${isForced ? '?force=true' : ''}`)],
  })
}

interface Addresses {
  readonly address: string
  readonly amqp?: string
  readonly exclude?: string
}

const KINDS: readonly Column<MigrationPlan['kinds'][number]>[] = [
  { id: 'kind', title: 'In RabbitMQ', isHead: true, cell: ({ kind }) => <Name text={kind} /> },
  numberColumn('count', 'Count', ({ count }) => countText(count), { isMain: true }),
  numberColumn('messages', 'Messages', ({ messages }) => countText(messages)),
  { id: 'on_warren', title: 'In Warren', isMain: true, cell: ({ on_warren }) => <Name text={on_warren} /> },
]
const DIFFERENCES: readonly Column<MigrationPlan['differences' | 'warnings'][number]>[] = [
  {
    id: 'name',
    title: 'Object',
    isHead: true,
    cell: ({ kind, name }) => <Name text={`${kind} ${name}`} />,
  },
  { id: 'vhost', title: 'Vhost', cell: ({ vhost }) => vhost },
  { id: 'description', title: 'Effect', isMain: true, cell: ({ description }) => <Name text={description} /> },
]
/** Keeps the table quick to render. */
const DIFFERENCES_SHOWN_MAX = 100

/** Plans a migration and lists differences and blockers. A migration can only be started from a plan. */
function MigrationPlanner(): JSX.Element {
  const [host, setHost] = useState('')
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const [amqp, setAmqp] = useState('')
  const [exclude, setExclude] = useState('')
  const [planned, setPlanned] = useState<{ readonly plan: MigrationPlan; readonly of: Addresses } | undefined>(
    undefined,
  )
  const [error, setError] = useState('')
  const [isBusy, setBusy] = useState(false)
  const look = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    setBusy(true)
    setError('')
    const of = {
      address: addressOf({ host, user, password }),
      ...(amqp.trim() === '' ? {} : { amqp }),
      ...(exclude === '' ? {} : { exclude }),
    }
    try {
      setPlanned({ of, plan: await callApi<MigrationPlan>('api/migration/plan', { method: 'POST', body: of }) })
    } catch (failure) {
      setPlanned(undefined)
      setError(reasonOf(failure))
    }
    setBusy(false)
  }
  return (
    <>
      <p class="lead">
        No migration is in progress. A migration moves a RabbitMQ broker to Warren queue by queue while its clients keep
        running. Planning changes neither broker.
      </p>
      <Section title="Source broker">
        <form class="search" onSubmit={(event) => void look(event)}>
          <TextField
            label="Management URL"
            placeholder="http://HOST:15672"
            value={host}
            onChange={setHost}
            isRequired
          />
          <TextField label="RabbitMQ administrator" value={user} onChange={setUser} isRequired />
          <TextField label="RabbitMQ password" value={password} onChange={setPassword} isSecret />
          <TextField label="AMQP address" placeholder="detected automatically" value={amqp} onChange={setAmqp} />
          <TextField label="Exclude queues" placeholder="regular expression" value={exclude} onChange={setExclude} />
          <button type="submit" class="main-action" disabled={isBusy}>
            {isBusy ? 'Planning …' : 'Plan migration'}
          </button>
        </form>
        {error === '' ? null : <Notice tone="bad" title={error} />}
      </Section>
      {planned === undefined ? null : <Planned {...planned} />}
    </>
  )
}

function Planned({ plan, of }: { readonly plan: MigrationPlan; readonly of: Addresses }): JSX.Element {
  const { from, version, kinds, obstacles } = plan
  const differences = [...plan.warnings, ...plan.differences]
  const messages = kinds.reduce((sum, kind) => sum + kind.messages, 0)
  const start = (): void =>
    confirmAction({
      title: `Start the migration from ${from}?`,
      lines: [
        'RabbitMQ’s definitions will be imported, and a shovel will be created for each queue',
        `${counted(messages, 'message')} will be moved once consumers connect to Warren`,
        'You can roll back at any time',
      ],
      button: 'Start migration',
      steps: [{ name: 'migration', run: () => callApi('api/migration', { method: 'PUT', body: of }) }],
    })
  return (
    <>
      {obstacles.length === 0 ? (
        <Notice tone="good" title={`RabbitMQ ${version} at ${from} is ready to migrate.`}>
          <button type="button" class="main-action" onClick={start}>
            Start …
          </button>
        </Notice>
      ) : (
        <Notice tone="bad" title="The migration is blocked:">
          <TextList lines={obstacles} look="plain" />
        </Notice>
      )}
      <Subscribers subscribers={plan.temporary_subscribers} />
      <Section title="Migration plan">
        <Table label="Migration plan" columns={KINDS} rows={kinds} keyOf={({ kind }) => kind} />
      </Section>
      {differences.length === 0 ? null : (
        <Section title={`Differences: ${differences.length}`}>
          <Table
            label="Differences"
            columns={DIFFERENCES}
            rows={differences.slice(0, DIFFERENCES_SHOWN_MAX)}
            keyOf={({ kind, vhost, name, description }) => JSON.stringify([kind, vhost, name, description])}
          />
        </Section>
      )}
    </>
  )
}

/** Builds a URL such as `http://anna:secret@old-1:15672`. */
function addressOf({ host, user, password }: { host: string; user: string; password: string }): string {
  const [, scheme = 'http://', rest = host] = /^(https?:\/\/)(.*)$/.exec(host.trim()) ?? []
  return `${scheme}${encodeURIComponent(user)}:${encodeURIComponent(password)}@${rest.trim()}`
}

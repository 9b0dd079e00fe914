/** Plans a migration and lists differences and blockers. A migration can only be started from a plan. */
import type { MigrationPlan } from '@warren/migration'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import { TextField } from '../../parts/form/fields.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { Name, TextList } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { callApi, reasonOf } from '../../state/api.ts'
import { counted, countText } from '../../text/amounts.ts'

interface Addresses {
  readonly address: string
  readonly amqp?: string
  readonly exclude?: string
}

const KINDS: readonly Column<MigrationPlan['kinds'][number]>[] = [
  { id: 'what', title: 'In RabbitMQ', isHead: true, cell: ({ what }) => <Name text={what} /> },
  { id: 'count', title: 'Count', isNumber: true, isMain: true, cell: ({ count }) => countText(count) },
  { id: 'messages', title: 'Messages', isNumber: true, cell: ({ messages }) => countText(messages) },
  { id: 'becomes', title: 'In Warren', isMain: true, cell: ({ becomes }) => <Name text={becomes} /> },
]
const DIFFERENCES: readonly Column<MigrationPlan['differences' | 'warnings'][number]>[] = [
  {
    id: 'name',
    title: 'Object',
    isHead: true,
    cell: ({ kind, name }) => <Name text={`${kind} ${name}`} />,
  },
  { id: 'vhost', title: 'Vhost', cell: ({ vhost }) => vhost },
  { id: 'means', title: 'Effect', isMain: true, cell: ({ means }) => <Name text={means} /> },
]
/** Keeps the table quick to render. */
const SHOWN_MAX = 100

export function MigrationPlanner(): JSX.Element {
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
      <Section title="Migration plan">
        <Table label="Migration plan" columns={KINDS} rows={kinds} keyOf={({ what }) => what} />
      </Section>
      {differences.length === 0 ? null : (
        <Section title={`Differences: ${differences.length}`}>
          <Table
            label="Differences"
            columns={DIFFERENCES}
            rows={differences.slice(0, SHOWN_MAX)}
            keyOf={({ kind, vhost, name, means }) => JSON.stringify([kind, vhost, name, means])}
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

/** Before a migration: what becomes what, what differs, and what stands in the way. Only then it can be started. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Section } from '../../parts/facts.tsx'
import { TextField } from '../../parts/form/fields.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { Name } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { askFirst } from '../../parts/question.tsx'
import { ask, reasonOf } from '../../state/api.ts'
import { counted, countText } from '../../text/amounts.ts'

interface PlannedKind {
  readonly what: string
  readonly count: number
  readonly messages: number
  readonly becomes: string
}

interface Difference {
  readonly kind: string
  readonly vhost: string
  readonly name: string
  readonly means: string
}

interface Plan {
  readonly from: string
  readonly version: string
  readonly kinds: readonly PlannedKind[]
  readonly differences: readonly Difference[]
  readonly warnings: readonly Difference[]
  readonly obstacles: readonly string[]
}

interface Addresses {
  readonly address: string
  readonly amqp?: string
  readonly exclude?: string
}

const KINDS: readonly Column<PlannedKind>[] = [
  { id: 'what', title: 'There', fields: [], isHead: true, cell: ({ what }) => <Name text={what} /> },
  { id: 'count', title: 'How many', fields: [], isNumber: true, isMain: true, cell: ({ count }) => countText(count) },
  { id: 'messages', title: 'Messages', fields: [], isNumber: true, cell: ({ messages }) => countText(messages) },
  { id: 'becomes', title: 'Becomes here', fields: [], isMain: true, cell: ({ becomes }) => <Name text={becomes} /> },
]
const DIFFERENCES: readonly Column<Difference>[] = [
  {
    id: 'name',
    title: 'What differs',
    fields: [],
    isHead: true,
    cell: ({ kind, name }) => <Name text={`${kind} ${name}`} />,
  },
  { id: 'vhost', title: 'Vhost', fields: [], cell: ({ vhost }) => vhost },
  { id: 'means', title: 'That means', fields: [], isMain: true, cell: ({ means }) => <Name text={means} /> },
]
/** Rows in the document. */
const SHOWN_MAX = 100

export function MigrationPlan(): JSX.Element {
  const [host, setHost] = useState('')
  const [user, setUser] = useState('')
  const [password, setPassword] = useState('')
  const [amqp, setAmqp] = useState('')
  const [exclude, setExclude] = useState('')
  const [planned, setPlanned] = useState<{ readonly plan: Plan; readonly of: Addresses } | undefined>(undefined)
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
      setPlanned({ of, plan: await ask<Plan>('api/migration/plan', { method: 'POST', body: of }) })
    } catch (failure) {
      setPlanned(undefined)
      setError(reasonOf(failure))
    }
    setBusy(false)
  }
  return (
    <>
      <p class="lead">
        None is under way. A RabbitMQ broker is moved here queue by queue, with its clients at work. Looking changes
        nothing on either side.
      </p>
      <Section title="Which broker?">
        <form class="search" onSubmit={(event) => void look(event)}>
          <TextField label="Its HTTP API" placeholder="http://HOST:15672" value={host} onChange={setHost} isRequired />
          <TextField label="Administrator there" value={user} onChange={setUser} isRequired />
          <TextField label="Password there" value={password} onChange={setPassword} isSecret />
          <TextField label="Its AMQP port" placeholder="as it says itself" value={amqp} onChange={setAmqp} />
          <TextField label="Exclude queues" placeholder="regular expression" value={exclude} onChange={setExclude} />
          <button type="submit" class="main-action" disabled={isBusy}>
            {isBusy ? 'Looking …' : 'What would happen?'}
          </button>
        </form>
        {error === '' ? null : <Notice tone="bad" title={error} />}
      </Section>
      {planned === undefined ? null : <Planned {...planned} />}
    </>
  )
}

function Planned({ plan, of }: { readonly plan: Plan; readonly of: Addresses }): JSX.Element {
  const { from, version, kinds, obstacles } = plan
  const differences = [...plan.warnings, ...plan.differences]
  const messages = kinds.reduce((sum, kind) => sum + kind.messages, 0)
  const start = (): void =>
    askFirst({
      title: `Start the migration from ${from}?`,
      lines: [
        'Its definitions are made here, and each queue gets a shovel',
        `${counted(messages, 'message')} will come as soon as consumers do`,
        'It can be turned back at any time',
      ],
      button: 'Start migration',
      steps: [{ name: 'migration', run: () => ask('api/migration', { method: 'PUT', body: of }) }],
      onDone: () => undefined,
    })
  return (
    <>
      {obstacles.length === 0 ? (
        <Notice tone="good" title={`RabbitMQ ${version} at ${from} can be moved.`}>
          <button type="button" class="main-action" onClick={start}>
            Start …
          </button>
        </Notice>
      ) : (
        <Notice tone="bad" title="This stands in the way:">
          <ul class="plain">
            {obstacles.map((obstacle) => (
              <li key={obstacle}>
                <Name text={obstacle} />
              </li>
            ))}
          </ul>
        </Notice>
      )}
      <Section title="What becomes what">
        <Table label="What becomes what" columns={KINDS} rows={kinds} keyOf={({ what }) => what} />
      </Section>
      {differences.length === 0 ? null : (
        <Section title={`What differs: ${differences.length}`}>
          <Table
            label="What differs"
            columns={DIFFERENCES}
            rows={differences.slice(0, SHOWN_MAX)}
            keyOf={({ kind, vhost, name, means }) => JSON.stringify([kind, vhost, name, means])}
          />
        </Section>
      )}
    </>
  )
}

/** `http://anna:secret@old-1:15672` */
function addressOf({ host, user, password }: { host: string; user: string; password: string }): string {
  const [, scheme = 'http://', rest = host] = /^(https?:\/\/)(.*)$/.exec(host.trim()) ?? []
  return `${scheme}${encodeURIComponent(user)}:${encodeURIComponent(password)}@${rest.trim()}`
}

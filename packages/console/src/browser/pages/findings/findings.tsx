/** Shows findings on the overview and on a queue’s page. */
import type {
  ActionInput,
  DamagedRow,
  ListedFinding as Finding,
  muteFinding,
  ObjectName,
  Queue,
} from '@warren/operations/types'
import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { confirmAction, deleteStep } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import { belowVhostPath } from '../../parts/form/vhost-choice.tsx'
import { IfComplete } from '../../parts/gaps.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, VhostSuffix } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { availability, hasVhosts } from '../../state/cluster.ts'
import { useLive } from '../../state/live.ts'
import { isMonitor, isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { counted, countText } from '../../text/amounts.ts'
import { messageNumber } from '../../text/message-number.ts'
import { findingText, groupTitle, isHealthy } from './finding-text.ts'
import { type Incident, incidentGroups, incidentsOf } from './incidents.ts'

const TONES = { error: 'bad', warning: 'fair', info: 'good' } as const
/** The objects that a collapsed group names. More would not fit on one line. */
const EXAMPLES_MAX = 2

interface FindingProps {
  readonly finding: Finding
  /** Omits the object's name, on the object's own page. */
  readonly isOwn?: boolean
  readonly consequences?: readonly Finding[]
  /** The list of findings is cut off, so there may be more consequences. */
  readonly isPartial?: boolean
  readonly canMute?: boolean
}

export function FindingNotice(props: FindingProps): JSX.Element {
  const { finding } = props
  return (
    <Notice tone={toneOf(finding)} title={<Title {...props} />}>
      {findingText(finding).advice === '' ? undefined : <Advice {...props} />}
    </Notice>
  )
}

function toneOf({ muted, severity }: Finding): 'plain' | (typeof TONES)[keyof typeof TONES] {
  return muted === true ? 'plain' : TONES[severity]
}

function Title({ finding, isOwn = false }: FindingProps): JSX.Element {
  const { title } = findingText(finding)
  return (
    <>
      {isOwn ? (
        capital(title)
      ) : (
        <>
          <Subject finding={finding} />: {title}
        </>
      )}
      {finding.since === null ? null : (
        <span class="quiet">
          {' '}
          since <At ms={finding.since} />
        </span>
      )}
    </>
  )
}

/** The object of a finding, with a link if the user may open its page. */
function Subject({ finding }: { readonly finding: Finding }): JSX.Element {
  const { object } = finding
  return (
    <>
      {isForTenants(object) || isMonitor.value ? (
        <ObjectLink to={hashOf(pathOf(finding))} name={object.name} />
      ) : (
        <Name text={object.name} />
      )}
      {'vhost' in object && object.kind !== 'vhost' ? <VhostSuffix vhost={object.vhost} /> : null}
    </>
  )
}

function isForTenants({ kind }: Finding['object']): boolean {
  return kind === 'queue' || kind === 'policy'
}

function Advice({ finding, consequences = [], isPartial = false, canMute = true }: FindingProps): JSX.Element {
  return (
    <>
      <Name text={findingText(finding).advice} /> <Offer finding={finding} place={pathOf(finding)} />{' '}
      {canMute ? <MuteButton finding={finding} /> : null}
      <Consequences findings={consequences} isPartial={isPartial} />
    </>
  )
}

/** For each finding type, a link to the queue tab that shows the evidence. */
const OFFERS = new Map<string, readonly [text: string, tab: string]>([
  ['stuck', ['View consumers', 'clients']],
  ['dead_letters_growing', ['View messages', 'messages']],
  ['redelivery_loop', ['View messages', 'messages']],
  ['single_active_consumer', ['View consumers', 'clients']],
  ['burst', ['View publishers', 'clients']],
  ['slow_consumers', ['View consumers', 'clients']],
  ['consumer_timeout_near', ['View consumers', 'clients']],
])

function Offer({
  finding,
  place,
}: {
  readonly finding: Finding
  readonly place: readonly string[]
}): JSX.Element | null {
  const { type, object } = finding
  if ((type === 'publishes_nacked' || type === 'messages_discarded') && 'vhost' in object)
    return (
      <a class="offer" href={hashOf(['refusals'], { vhost: object.vhost, queue: object.name })}>
        {type === 'publishes_nacked' ? 'View nacks' : 'View drops'}
      </a>
    )
  const [text, tab] = OFFERS.get(finding.type) ?? []
  return text === undefined ? null : (
    <a class="offer" href={hashOf(place, { tab })}>
      {text}
    </a>
  )
}

function MuteButton({ finding: { type, severity, object, muted } }: { readonly finding: Finding }): JSX.Element | null {
  if (type === 'alarm' || type === 'vhost_alarm' || type === 'no_quorum' || severity === 'info') return null
  if (!isPolicymaker.value || (!isForTenants(object) && !isMonitor.value)) return null
  const { kind: _, ...subject } = object
  const body: Omit<ActionInput<typeof muteFinding>, 'code'> = { ...subject, muted: muted !== true }
  return (
    <ActionButton
      label={muted ? 'Unmute' : 'Mute'}
      isSmall
      method="PUT"
      path="api/findings/mute"
      body={{ ...body, code: type }}
    />
  )
}

function Consequences({
  findings,
  isPartial,
}: {
  readonly findings: readonly Finding[]
  readonly isPartial: boolean
}): JSX.Element | null {
  if (findings.length === 0) return null
  const unavailable = findings.filter(({ type }) => type === 'queue_unavailable').length
  const counts = [
    ...(unavailable > 0 ? [`${counted(unavailable, 'queue')} unavailable`] : []),
    ...(unavailable < findings.length ? [`${counted(findings.length - unavailable, 'queue')} missing a replica`] : []),
  ]
  return (
    <details class="more">
      <summary>{(isPartial ? 'At least ' : '') + counts.join(', ')}</summary>
      <ul>
        {findings.map((finding) => (
          <li key={JSON.stringify(finding.object)}>
            <Subject finding={finding} />: {findingText(finding).title}
          </li>
        ))}
      </ul>
    </details>
  )
}

function pathOf({ object }: Finding): readonly string[] {
  if (object.kind === 'queue') return ['queues', object.vhost, object.name]
  if (object.kind === 'vhost') return ['queues']
  if (object.kind === 'policy') return ['policies', object.vhost, object.name]
  if (object.kind === 'shovel') return object.vhost === '' ? ['shovels'] : ['shovels', object.vhost, object.name]
  if (object.kind === 'link' || object.kind === 'upstream') return ['federation']
  return object.kind === 'node' ? ['nodes', object.name] : ['cluster']
}

function capital(text: string): string {
  return `${text[0]?.toUpperCase() ?? ''}${text.slice(1)}`
}

/** The findings for the nodes and for the queues of the selected vhost, most severe first. */
export function Attention(): JSX.Element | null {
  const { value: findings, error } = useLive<readonly Finding[]>(
    withQuery(belowVhostPath('findings'), { include_muted: true }),
  )
  if (findings === undefined || error !== undefined) return <LoadState value={findings} error={error} what="findings" />
  const active = findings.filter(({ muted }) => muted !== true)
  const muted = findings.filter((finding) => finding.muted === true).map((cause) => ({ cause, consequences: [] }))
  const omitted = Number(active.at(-1)?.facts['omitted'] ?? 0)
  // The frame already shows alarms on every page.
  const incidents = incidentsOf(active.filter(({ type }) => type !== 'alarm'))
  return (
    <section class="findings" aria-label="Findings">
      {active.length === 0 ? (
        <IfComplete what="problems">
          <Notice tone="good" title="No problems found." />
        </IfComplete>
      ) : null}
      <Groups incidents={incidents} isPartial={omitted > 0} />
      {omitted === 0 ? null : <p class="lead quiet">The list omits {counted(omitted, 'further finding')}.</p>}
      {muted.length === 0 ? null : (
        <details class="more">
          <summary>{counted(muted.length, 'muted finding')}</summary>
          <Groups incidents={muted} isPartial={false} />
        </details>
      )}
    </section>
  )
}

interface GroupProps {
  readonly incidents: readonly Incident[]
  /** The list of findings is cut off. */
  readonly isPartial: boolean
}

function Groups({ incidents, isPartial }: GroupProps): JSX.Element {
  return (
    <>
      {Array.from(incidentGroups(incidents), ([key, group]) => (
        <Group key={key} incidents={group} isPartial={isPartial} />
      ))}
    </>
  )
}

/** One notice for the incidents of a type, which are sorted by severity. Several incidents are collapsed. */
function Group({ incidents, isPartial }: GroupProps): JSX.Element | null {
  const [first] = incidents
  if (first === undefined) return null
  if (incidents.length === 1) {
    const { cause, ...details } = first
    return <FindingNotice finding={cause} isPartial={isPartial} {...details} />
  }

  const findings = incidents.map(({ cause }) => cause)
  const examples = findings.slice(0, EXAMPLES_MAX).map(({ object }) => objectText(object))
  return (
    <Notice tone={toneOf(first.cause)}>
      <details>
        <summary>
          <strong>{groupTitle(first.cause, findings.length, isPartial)}</strong>{' '}
          <span class="quiet examples">
            <Name text={examples.join(', ') + (findings.length > EXAMPLES_MAX ? ', …' : '')} />
          </span>
        </summary>
        <ul class="grouped">
          {findings.map((finding) => (
            <li key={JSON.stringify([finding.object, finding.facts['upstream']])}>
              <strong>
                <Title finding={finding} />
              </strong>
              <div>
                <Advice finding={finding} />
              </div>
            </li>
          ))}
        </ul>
      </details>
    </Notice>
  )
}

function objectText(object: Finding['object']): string {
  if (object.kind === 'vhost') return object.name
  return 'vhost' in object && object.vhost !== '' && hasVhosts.value ? `${object.name} in ${object.vhost}` : object.name
}

/** A queue's findings. The first one is the main cause. */
export function QueueDiagnosis({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name } = queue
  const { value: findings, error } = useLive<readonly Finding[]>(apiPath('queues', vhost, name, 'diagnosis'))
  if (error !== undefined) return <LoadState value={findings} error={error} what="the diagnosis" />
  if (findings === undefined) return null
  // “Healthy” would contradict a warning above it.
  const hasProblem =
    availability.value?.has_quorum !== true ||
    findings.some(({ severity, muted }) => severity !== 'info' && muted !== true)
  return (
    <section aria-label="Diagnosis">
      {findings
        .filter(({ severity }) => severity !== 'info' || queue.paused !== true)
        .map((finding) => withCounts(finding, queue))
        .filter((finding) => !hasProblem || !isHealthy(finding))
        .map((finding) => (
          <FindingNotice key={finding.type} finding={finding} isOwn />
        ))}
      {findings.some(({ type }) => type === 'damaged') ? <DamagedMessages vhost={vhost} name={name} /> : null}
    </section>
  )
}

/** The diagnosis is a separate request, so its message counts are replaced by the ones that the page shows below it. */
function withCounts(finding: Finding, queue: Queue): Finding {
  const counts = (['messages', 'messages_ready', 'messages_unacknowledged'] as const).flatMap((field) => {
    const count = queue[field]
    // In other findings, `messages` counts the damaged or blocked messages.
    return count === undefined || (field === 'messages' && finding.type !== 'steady') ? [] : [[field, count] as const]
  })
  return { ...finding, facts: { ...finding.facts, ...Object.fromEntries(counts) } }
}

/** Keeps the table quick to render. */
const DAMAGED_SHOWN_MAX = 100

const DAMAGED_COLUMNS: readonly Column<DamagedRow>[] = [
  { id: 'index', title: 'First message', isHead: true, isNumber: true, cell: ({ index }) => messageNumber(index) },
  numberColumn('messages', 'Messages', ({ messages }) => countText(messages), { isMain: true }),
  { id: 'node', title: 'Node', isMain: true, cell: ({ node }) => node },
  { id: 'file', title: 'File', cell: ({ file }) => <code>{file}</code> },
  { id: 'found', title: 'Detected', cell: ({ found }) => <At ms={found} /> },
]

/**
 * Lists a queue's messages that were damaged on disk. Render it only for a queue with a `damaged` finding, because the
 * request makes every node scan all of its queues.
 */
function DamagedMessages({ vhost, name }: ObjectName): JSX.Element | null {
  const path = apiPath('damaged-messages', vhost, name)
  const damaged = useLive<readonly DamagedRow[]>(path).value ?? []
  if (damaged.length === 0) return null
  const count = counted(
    damaged.reduce((sum, { messages }) => sum + messages, 0),
    'message',
  )
  const forget = (): void =>
    confirmAction({
      title: `Clear the damage records of queue ${name}?`,
      vhost,
      lines: [`${count} could not be read from disk. Only the records of the loss will be deleted`],
      button: 'Clear records',
      steps: [deleteStep(name, path)],
    })
  return (
    <Section
      title={`Damaged on disk: ${count}`}
      actions={
        <button type="button" onClick={forget}>
          Clear records
        </button>
      }
    >
      <Table
        label="Damaged messages"
        columns={DAMAGED_COLUMNS}
        rows={damaged.slice(0, DAMAGED_SHOWN_MAX)}
        keyOf={({ index, node }) => `${index} ${node}`}
      />
    </Section>
  )
}

/** What the broker has found, and the way to it. */
import type { JSX } from 'preact'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import type { Finding } from '../../state/shapes.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { vhostPath } from '../vhost-choice.tsx'
import { DamagedMessages } from './damaged-messages.tsx'
import { findingText } from './finding-text.ts'

const TONES = { error: 'bad', warning: 'fair', info: 'good' } as const
/** Of one sort, until asked for more. */
const SHOWN_MAX = 4

interface FindingProps {
  readonly finding: Finding
  /** The page is about it: it needs no name. */
  readonly isOwn?: boolean
}

export function FindingNotice({ finding, isOwn = false }: FindingProps): JSX.Element {
  const { severity, object, since } = finding
  const { title, advice } = findingText(finding)
  const place =
    object.kind === 'queue'
      ? ['queues', object.vhost ?? '', object.name]
      : object.kind === 'node'
        ? ['nodes', object.name]
        : ['cluster']
  return (
    <Notice
      tone={TONES[severity]}
      title={
        <>
          {isOwn ? (
            capital(title)
          ) : (
            <>
              <ObjectLink to={hashOf(place)} name={object.name} />: {title}
            </>
          )}
          {since === null ? null : (
            <span class="quiet">
              {' '}
              since <At ms={since} />
            </span>
          )}
        </>
      }
    >
      {advice === '' ? undefined : (
        <>
          <Name text={advice} /> <Offer finding={finding} place={place} />
        </>
      )}
    </Notice>
  )
}

/** By the code of a finding: the tab of the queue that has its evidence, and what helps. */
const OFFERS = new Map<string, readonly [text: string, tab: string]>([
  ['stuck', ['Who holds them', 'clients']],
  ['in_circles', ['Look at the first, or move it aside', 'messages']],
  ['one_works', ['Who works, and who waits', 'clients']],
  ['burst', ['Who publishes', 'clients']],
  ['too_slow', ['Who consumes', 'clients']],
])

function Offer({
  finding,
  place,
}: {
  readonly finding: Finding
  readonly place: readonly string[]
}): JSX.Element | null {
  const [text, tab] = OFFERS.get(finding.code) ?? []
  return text === undefined ? null : (
    <a class="offer" href={hashOf(place, { tab })}>
      {text}
    </a>
  )
}

function capital(text: string): string {
  return `${text[0]?.toUpperCase() ?? ''}${text.slice(1)}`
}

/** Of the nodes, and the queues of the chosen vhost or of all, worst first; a quiet word when there is nothing. */
export function Attention(): JSX.Element | null {
  const findings = useLive<readonly Finding[]>(vhostPath('attention')).value
  if (findings === undefined) return null
  if (findings.length === 0) return <Notice tone="good" title="All is well: nothing needs attention." />
  // Alarms are on every page already.
  const groups = [
    ...Map.groupBy(
      findings.filter(({ code }) => code !== 'alarm'),
      ({ code }) => code,
    ).values(),
  ]
  return (
    <section aria-label="What needs attention">
      {groups.map((group) => (
        <Group key={group[0]?.code} findings={group} />
      ))}
    </section>
  )
}

function Group({ findings }: { readonly findings: readonly Finding[] }): JSX.Element {
  const rest = findings.slice(SHOWN_MAX)
  const all = findings.map((finding) => (
    <FindingNotice key={`${finding.object.vhost} ${finding.object.name}`} finding={finding} />
  ))
  return (
    <>
      {all.slice(0, SHOWN_MAX)}
      {rest.length === 0 ? null : (
        <details class="more">
          <summary>{counted(rest.length, 'more of this sort', 'more of this sort')}</summary>
          {all.slice(SHOWN_MAX)}
        </details>
      )}
    </>
  )
}

/** Why a queue grows, or does not: the first is the answer. */
export function QueueDiagnosis({ vhost, name }: { readonly vhost: string; readonly name: string }): JSX.Element | null {
  const findings = useLive<readonly Finding[]>(apiPath('queues', vhost, name, 'diagnosis')).value
  if (findings === undefined) return null
  return (
    <section aria-label="How it is">
      {findings.map((finding) => (
        <FindingNotice key={finding.code} finding={finding} isOwn />
      ))}
      {findings.some(({ code }) => code === 'damaged') ? <DamagedMessages vhost={vhost} name={name} /> : null}
    </section>
  )
}

/** Shows findings on the overview and on a queue's page. */
import type { Finding } from '@warren/operations/types'
import type { JSX } from 'preact'
import { vhostPath } from '../../parts/form/vhost-choice.tsx'
import { Name, ObjectLink } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { DamagedMessages } from './damaged-messages.tsx'
import { findingText } from './finding-text.ts'

const TONES = { error: 'bad', warning: 'fair', info: 'good' } as const
/** Further findings with the same code are collapsed. */
const SHOWN_MAX = 4

interface FindingProps {
  readonly finding: Finding
  /** Omits the object's name, on the object's own page. */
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

/** For each finding code, a link to the queue tab that shows the evidence. */
const OFFERS = new Map<string, readonly [text: string, tab: string]>([
  ['stuck', ['View consumers', 'clients']],
  ['in_circles', ['View messages', 'messages']],
  ['one_works', ['View consumers', 'clients']],
  ['burst', ['View publishers', 'clients']],
  ['too_slow', ['View consumers', 'clients']],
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

/** The findings for the nodes and for the queues of the selected vhost, most severe first. */
export function Attention(): JSX.Element | null {
  const findings = useLive<readonly Finding[]>(vhostPath('attention')).value
  if (findings === undefined) return null
  if (findings.length === 0) return <Notice tone="good" title="No problems found." />
  // The frame already shows alarms on every page.
  const groups = [
    ...Map.groupBy(
      findings.filter(({ code }) => code !== 'alarm'),
      ({ code }) => code,
    ).values(),
  ]
  return (
    <section aria-label="Findings">
      {groups.map((group) => (
        <Group key={group[0]?.code} findings={group} />
      ))}
    </section>
  )
}

function Group({ findings }: { readonly findings: readonly Finding[] }): JSX.Element {
  const rest = findings.slice(SHOWN_MAX)
  const all = findings.map((finding) => <FindingNotice key={JSON.stringify(finding.object)} finding={finding} />)
  return (
    <>
      {all.slice(0, SHOWN_MAX)}
      {rest.length === 0 ? null : (
        <details class="more">
          <summary>{counted(rest.length, 'more like this', 'more like this')}</summary>
          {all.slice(SHOWN_MAX)}
        </details>
      )}
    </>
  )
}

/** A queue's findings. The first one is the main cause. */
export function QueueDiagnosis({ vhost, name }: { readonly vhost: string; readonly name: string }): JSX.Element | null {
  const findings = useLive<readonly Finding[]>(apiPath('queues', vhost, name, 'diagnosis')).value
  if (findings === undefined) return null
  return (
    <section aria-label="Diagnosis">
      {findings.map((finding) => (
        <FindingNotice key={finding.code} finding={finding} isOwn />
      ))}
      {findings.some(({ code }) => code === 'damaged') ? <DamagedMessages vhost={vhost} name={name} /> : null}
    </section>
  )
}

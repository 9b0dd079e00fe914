/** Renders user-supplied text, with line break opportunities and marks for invisible characters. */

import type { ObjectName } from '@warren/operations/types'
import type { ComponentChildren, JSX } from 'preact'
import { hasVhosts } from '../state/cluster.ts'
import { hashOf } from '../text/address.ts'
import { breakable, visibleParts, visibleText } from '../text/visible-text.ts'

export function Name({ text }: { readonly text: string }): JSX.Element {
  return (
    <bdi>
      {visibleParts(text).map(({ kind, text: part }) =>
        kind === 'mark' ? <span class="mark">{part}</span> : pieces(part),
      )}
    </bdi>
  )
}

export function Code({ text }: { readonly text: string }): JSX.Element {
  return (
    <code>
      <Name text={text} />
    </code>
  )
}

export function TextList({ lines, look }: { readonly lines: readonly string[]; readonly look: string }): JSX.Element {
  return (
    <ul class={look}>
      {lines.map((line) => (
        <li key={line}>
          <Name text={line} />
        </li>
      ))}
    </ul>
  )
}

/** Replaces invisible characters if the content is a string, because any string may be user-supplied. */
export function shown(content: ComponentChildren): ComponentChildren {
  return typeof content === 'string' ? visibleText(content) : content
}

function pieces(text: string): ComponentChildren {
  return breakable(text).flatMap((piece, index) => (index === 0 ? [piece] : [<wbr />, piece]))
}

/** A link to a console page. User-supplied text never links anywhere else. */
export function ObjectLink({ to, name }: { readonly to: string; readonly name: string }): JSX.Element {
  return (
    <a href={to}>
      <Name text={name === '' ? '(default)' : name} />
    </a>
  )
}

/** A link to a queue on a page that covers several vhosts. */
export function QueueLink({ vhost, name }: ObjectName): JSX.Element {
  return (
    <>
      <ObjectLink to={hashOf(['queues', vhost, name])} name={name} />
      <VhostSuffix vhost={vhost} />
    </>
  )
}

/** Follows an object's name, unless the user sees only one vhost. */
export function VhostSuffix({ vhost }: { readonly vhost: string }): JSX.Element | null {
  return hasVhosts.value && vhost !== '' ? (
    <span class="quiet">
      {' '}
      in <Name text={vhost} />
    </span>
  ) : null
}

/** Text that ends in an ellipsis if it is too long for its column. The tooltip has `whole`. */
export function Clipped({ text, whole = text }: { readonly text: string; readonly whole?: string }): JSX.Element {
  return (
    <bdi class="clipped" title={visibleText(whole)}>
      {visibleText(text)}
    </bdi>
  )
}

/** Longer names keep their last characters visible, because that is where generated names differ. */
const SHORT_LENGTH_MAX = 24
const TAIL_LENGTH = 10
/** The two parts of such a name would be shown in the wrong order. */
const RIGHT_TO_LEFT = /[\u0590-\u08ff]/
const GRAPHEMES = new Intl.Segmenter()

/** A link that a one-line table shortens in the middle if its column is too narrow. */
export function ShortenedLink({ to, name }: { readonly to: string; readonly name: string }): JSX.Element {
  const characters = Array.from(GRAPHEMES.segment(name), ({ segment }) => segment)
  const isSplit = characters.length > SHORT_LENGTH_MAX && !RIGHT_TO_LEFT.test(name)
  const headLength = isSplit ? characters.length - TAIL_LENGTH : characters.length
  return (
    <a class="shortened" href={to} title={visibleText(name)} aria-label={visibleText(name)}>
      <Name text={characters.slice(0, headLength).join('')} />
      {isSplit ? <Name text={characters.slice(headLength).join('')} /> : null}
    </a>
  )
}

/** Shows the vhost below a name when the vhost column is hidden for lack of space. */
export function InVhost({ vhost }: { readonly vhost: string }): JSX.Element | null {
  return hasVhosts.value ? (
    <small class="quiet in-vhost">
      in <Name text={vhost} />
    </small>
  ) : null
}

/** A short label with an optional tooltip. */
export function Tag({ text, tone, title }: { readonly text: string; readonly tone?: Tone; readonly title?: string }) {
  return (
    <span class={`tag ${tone ?? ''}`} title={title}>
      {visibleText(text)}
    </span>
  )
}

export type Tone = 'good' | 'fair' | 'bad' | 'quiet'

const TONES: Readonly<Record<string, Tone>> = {
  running: 'good',
  live: 'good',
  idle: 'quiet',
  flow: 'fair',
  blocked: 'bad',
  blocking: 'fair',
  syncing: 'fair',
  starting: 'fair',
  done: 'good',
  failed: 'bad',
  enabled: 'good',
  disabled: 'quiet',
  down: 'bad',
  crashed: 'bad',
  'hung disk': 'bad',
  stopped: 'bad',
  minority: 'bad',
}

export function State({ state }: { readonly state: string | undefined }): JSX.Element {
  const word = state ?? 'unknown'
  return <span class={`state ${TONES[word] ?? 'fair'}`}>{word}</span>
}

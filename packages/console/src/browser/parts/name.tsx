/** Text of users. It can end a line at its dots, and shows what would be invisible. */

import type { ComponentChildren, JSX } from 'preact'
import { hasVhosts } from '../state/cluster.ts'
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

/** For places that take anything: a plain text may be a user's, so what is invisible in it becomes a mark. */
export function shown(content: ComponentChildren): ComponentChildren {
  return typeof content === 'string' ? visibleText(content) : content
}

function pieces(text: string): ComponentChildren {
  return breakable(text).flatMap((piece, index) => (index === 0 ? [piece] : [<wbr />, piece]))
}

/** A link to a page of the console; nothing else is made a link. */
export function ObjectLink({ to, name }: { readonly to: string; readonly name: string }): JSX.Element {
  return (
    <a href={to}>
      <Name text={name === '' ? '(default)' : name} />
    </a>
  )
}

/** Below a name, where a list has no room for the column of vhosts. */
export function InVhost({ vhost }: { readonly vhost: string }): JSX.Element | null {
  return hasVhosts.value ? (
    <small class="quiet in-vhost">
      in <Name text={vhost} />
    </small>
  ) : null
}

/** Small words for what something is; `title` says more. */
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
  stopped: 'bad',
  minority: 'bad',
}

export function State({ state }: { readonly state: string | undefined }): JSX.Element {
  const word = state ?? 'unknown'
  return <span class={`state ${TONES[word] ?? 'fair'}`}>{word}</span>
}

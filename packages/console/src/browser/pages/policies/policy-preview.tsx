/** Previews a policy's effect on each queue and exchange. */
import type { PolicyEffects } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Name } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { apiPath, callApi } from '../../state/api.ts'
import { usePreview } from '../../state/preview.ts'
import { counted } from '../../text/amounts.ts'
import { exactText } from '../../text/exact-json.ts'

const SHOWN_MAX = 50

/** `policy` is undefined while the form is invalid. */
export function PolicyPreview({
  vhost,
  policy,
}: {
  readonly vhost: string
  readonly policy: unknown
}): JSX.Element | null {
  const { value, error } = usePreview<PolicyEffects>(
    policy === undefined ? undefined : apiPath('policy-preview', vhost),
    policy,
  )
  if (error !== undefined && error.status === 400) return <Notice tone="fair" title={error.message} />
  if (value === undefined) return null
  const { items, total, changed = total, rivals } = value
  return (
    <section class="preview" aria-label="Policy preview" aria-live="polite">
      <h3>
        {changed === 0 ? 'No existing queue or exchange will change.' : `${counted(changed, 'object')} will change`}
      </h3>
      {total === changed ? null : (
        <p class="quiet">The policy still applies to {counted(total - changed, 'object')} with the same definition.</p>
      )}
      {rivals.length === 0 ? null : (
        <Notice tone="fair" title={`Overlaps with ${rivals.join(', ')} at the same priority.`}>
          The first policy by name applies. Give the policies different priorities.
        </Notice>
      )}
      <ul>
        {items.slice(0, Math.min(changed, SHOWN_MAX)).map(({ object, before, after, effects }) => (
          <li key={`${object.kind} ${object.name}`}>
            <b>
              <Name text={object.name} />
            </b>{' '}
            {effects.length === 0 ? null : <span class="effect">{effects.join('; ')}</span>}
            <small class="quiet">
              <Name text={`${rules(before)} → ${rules(after)}`} />
            </small>
          </li>
        ))}
      </ul>
      {changed > SHOWN_MAX ? <p class="quiet">and {counted(changed - SHOWN_MAX, 'more', 'more')}</p> : null}
    </section>
  )
}

/** Requests a new preview, because the displayed one may be out of date or still loading. */
export async function policyLosses(vhost: string, policy: { readonly definition: object }): Promise<readonly string[]> {
  const { items, changed = 0 } = await callApi<PolicyEffects>(apiPath('policy-preview', vhost), {
    method: 'POST',
    body: policy,
  })
  // An older node does not single out the losses, so all of its effects are confirmed.
  const lines = items.flatMap(({ object, effects, losses = effects }) =>
    losses.map((loss) => `${object.name}: ${loss}`),
  )
  const hasLimit = ['max-length', 'max-length-bytes', 'expires'].some((key) => key in policy.definition)
  if (!hasLimit || changed <= items.length) return lines
  return [...lines, `${counted(changed - items.length, 'more object')} could not be checked and may lose messages`]
}

function rules({ policy, definition }: PolicyEffects['items'][number]['before']): string {
  return policy === null ? 'no policy' : `${policy} ${exactText(definition)}`
}

/** Suggests existing queue or exchange names for a form field. */
import { apiPath, withQuery } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'

const OFFERED_MAX = 100

export function useKnownNames(what: 'queues' | 'exchanges', vhost: string, typed: string): readonly string[] {
  const query = { page: 1, page_size: OFFERED_MAX, columns: 'name', name: typed }
  const found = useLive<{ readonly items: readonly { readonly name: string }[] }>(
    withQuery(apiPath(what, vhost), query),
    false,
  )
  return (found.value?.items ?? []).map(({ name }) => name).filter((name) => name !== '')
}

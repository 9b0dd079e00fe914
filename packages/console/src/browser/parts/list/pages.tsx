/** Pagination controls, and the button that releases a frozen row order. */
import type { JSX } from 'preact'
import { changeQuery } from '../../state/address-bar.ts'
import type { Page } from '../../state/api-types.ts'
import { countText } from '../../text/amounts.ts'

interface PagesProps {
  readonly page: Page<unknown>
  readonly isOld: boolean
  readonly onRelease: () => void
}

export function Pages({ page, isOld, onRelease }: PagesProps): JSX.Element {
  const { page: number, page_count: count, page_size: size, filtered_count: found } = page
  const turn = (to: number): void => changeQuery({ page: to === 1 ? undefined : String(to) }, true)
  const first = (number - 1) * size + 1
  return (
    <div class="pages">
      {count <= 1 ? null : (
        <nav aria-label="pages">
          <button type="button" disabled={number <= 1} onClick={() => turn(number - 1)}>
            Previous
          </button>
          <span>
            {countText(first)} to {countText(Math.min(found, first + size - 1))} of {countText(found)}
          </span>
          <button type="button" disabled={number >= count} onClick={() => turn(number + 1)}>
            Next
          </button>
        </nav>
      )}
      {/* Always rendered, so that the layout does not shift. */}
      <button type="button" class={`plain ${isOld ? '' : 'unseen'}`} disabled={!isOld} onClick={onRelease}>
        The order has changed: refresh the list
      </button>
    </div>
  )
}

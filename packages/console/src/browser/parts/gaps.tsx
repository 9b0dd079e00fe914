/** Says that a list or total is incomplete because the quorum, a node or a permission is missing. */
import type { ComponentChildren, JSX } from 'preact'
import { useContext } from 'preact/hooks'
import { address } from '../state/address-bar.ts'
import { availability } from '../state/cluster.ts'
import { mayLackVhosts } from '../state/permissions.ts'
import { isMonitor } from '../state/session.ts'
import { type Dependency, gapText } from '../text/gaps.ts'
import { Name } from './name.tsx'
import { Loading } from './notice.tsx'
import { PageVhost } from './page-head.tsx'

export interface GapProps {
  /** Default: the nodes and the vhosts. */
  readonly dependsOn?: readonly Dependency[] | undefined
}

/** A sentence that names what is missing. Undefined if nothing is, and null until that is known. */
export function useGap(dependsOn: readonly Dependency[] = ['nodes', 'vhosts']): string | null | undefined {
  const hasOneVhost = (useContext(PageVhost) ?? address.value.query['vhost']) !== undefined
  const lacksVhosts = mayLackVhosts()
  if (availability.value === undefined || lacksVhosts === undefined) return null
  return gapText(dependsOn, {
    availability: availability.value,
    mayLackVhosts: lacksVhosts && !hasOneVhost,
    isMonitor: isMonitor.value,
  })
}

/** Accompanies a list or a total. */
export function GapNote({ dependsOn }: GapProps): JSX.Element | null {
  const gap = useGap(dependsOn)
  return typeof gap !== 'string' ? null : (
    <p class="quiet gap">
      <Name text={gap} />
    </p>
  )
}

interface IfCompleteProps extends GapProps {
  /** A plural noun, such as `shovels`. */
  readonly what?: string
  readonly children: ComponentChildren
}

/** Wraps a claim that there is nothing. If the data is incomplete, it says what is missing instead. */
export function IfComplete({ what, dependsOn, children }: IfCompleteProps): JSX.Element {
  const gap = useGap(dependsOn)
  if (gap === null) return <Loading />
  if (gap === undefined) return <>{children}</>
  return (
    <p class="gap">
      {what === undefined ? 'There may be entries' : `There may be ${what}`} that this page cannot show.{' '}
      <span class="quiet">
        <Name text={gap} />
      </span>
    </p>
  )
}

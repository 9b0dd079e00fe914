/** Sorts a long list over several turns. Sorting a million names at once would stall the node for seconds. */

import { ITEM_US } from '@warren/kernel'
import { inSlices, nextSlice } from '../node/activity.ts'

/** Sorting a run of this length takes about two milliseconds. */
const RUN_LENGTH = 2_000

type Compare<Item> = (left: Item, right: Item) => number

/** A stable merge sort. `items` must not change meanwhile. */
export async function sortInSlices<Item>(items: readonly Item[], compare: Compare<Item>): Promise<Item[]> {
  if (items.length <= RUN_LENGTH) return items.toSorted(compare)

  const middle = items.length >>> 1
  await nextSlice()
  const left = await sortInSlices(items.slice(0, middle), compare)
  await nextSlice()
  const right = await sortInSlices(items.slice(middle), compare)
  return merge(left, right, compare)
}

async function merge<Item>(left: readonly Item[], right: readonly Item[], compare: Compare<Item>): Promise<Item[]> {
  const merged: Item[] = []
  const slices = inSlices()
  let leftAt = 0
  let rightAt = 0
  while (leftAt < left.length && rightAt < right.length) {
    const first = left[leftAt] as Item // Within bounds.
    const second = right[rightAt] as Item // Within bounds.
    const isLeftFirst = compare(first, second) <= 0
    merged.push(isLeftFirst ? first : second)
    if (isLeftFirst) leftAt += 1
    else rightAt += 1
    slices.charge(ITEM_US.comparison)
    if (slices.isUsedUp) await slices.next()
  }
  return merged.concat(left.slice(leftAt), right.slice(rightAt))
}

/**
 * Shares partitions among members, so that the shares differ by at most one and as few partitions move as possible.
 * `held` lists each member's present partitions, oldest member first. The result is in the same order.
 */
export function assignPartitions(partitions: readonly string[], held: readonly (readonly string[])[]): string[][] {
  const free = new Set(partitions)
  const shares = held.map((names) => names.filter((name) => free.delete(name)))
  // The members that have the most keep the larger shares.
  const bySize = [...shares].sort((one, other) => other.length - one.length)
  const quotaOf = (rank: number): number => Math.ceil((partitions.length - rank) / shares.length)
  const unassigned = [...free, ...bySize.flatMap((share, rank) => share.splice(quotaOf(rank)))]
  for (const [rank, share] of bySize.entries()) share.push(...unassigned.splice(0, quotaOf(rank) - share.length))
  return shares
}

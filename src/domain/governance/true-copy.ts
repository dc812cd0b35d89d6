/** A node confirms a renamed service's copy among its warnings, which all versions show. It is good news, though. */
const lead = 'The node finds each of these values unchanged in '

export const trueCopyText = (folder: string, exception: string): string =>
  `${lead}${folder}${exception}.`

// eslint-disable-next-line local/no-sentence-matching -- Warnings travel as texts, and clients of other builds look for these words too.
export const isTrueCopyText = (text: string): boolean => text.startsWith(lead)

import { isPath } from './path.js'

/** Says how to correct a text that is no path. It proposes no spelling, because a slash may be part of a name or end it. */
export function pathAdvice(text: string): string {
  const folder = /^(?:\/[\w.~-]+)+(?=\/[^/]*[^\w.~/-])/.exec(text)?.[0]
  const form =
    'A path looks like /prod/payments/timeout_ms: letters, digits and . _ ~ - in each segment.'
  return folder === undefined || !isPath(folder)
    ? form
    : `${form} Other characters of a name are escaped, such as @ as ~40. See the paths: countersign list ${folder}/`
}

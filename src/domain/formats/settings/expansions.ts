/** What a shell or a dotenv reader replaces in a value of `.env`. */

/** The text after an operator such as `:-` can neither end the quotes nor run a command. */
const operand = /(?:[^{}()"'`$\\\n]|\$[A-Za-z_]|\$\{\w+\})*/.source

/** A variable, a command, or the home folder. */
export const expansion = new RegExp(
  String.raw`\$\w+|\$\{\w+(?:(?::?[-+?=]|[%#])${operand})?\}|\$\([^()"\\\n]*\)|^~(?=[/ ]|$)`,
  'g',
)

/** Stands for all that a shell computes and that is no {@link expansion}, such as `$((A + 1))`. */
export const otherShellCode = '$(...)'

/** Returns what would be expanded if nothing in the text were quoted. */
export function expansionsIn(text: string): readonly string[] {
  const found = new Set(text.match(expansion))
  const rest = text.replace(expansion, ' ')
  const encloses = (open: string, close: string): boolean =>
    rest.includes(open) && rest.lastIndexOf(close) > rest.indexOf(open)
  if (encloses('$(', ')') || encloses('${', '}') || encloses('`', '`')) found.add(otherShellCode)
  return [...found]
}

/** `source` is a value as it stands in its line, with its quotes. */
export const expandedIn = (source: string): readonly string[] =>
  source.startsWith("'") ? [] : expansionsIn(source.replace(/^`/, '').replace(/\\[^]/g, '\\'))

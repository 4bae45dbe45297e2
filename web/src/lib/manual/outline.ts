// Lists the places in the manual that the command palette finds.
import type { Entry } from '#lib/shell/catalogue.ts';
import { anchorNamer, manualPath, plainHeading, settingAnchor, settingOf } from './links';

const FOR_CONTRIBUTORS = /^\/manual\/internals\//;

/** All pages, then all headings. The outline has the path of each page on a line, followed by its headings. */
export function headingsOf(outline: string): Entry[] {
  const pages: Entry[] = [];
  const sections: Entry[] = [];
  for (const part of outline.split(/\n(?!#)/)) {
    const [file, ...lines] = part.split('\n');
    const [title = file, ...headings] = lines.map((line) => plainHeading(line.replace(/^#+ /, '')));
    const path = manualPath(file);
    const anchorOf = anchorNamer();
    // A heading that repeats the title gets a numbered anchor.
    anchorOf(title);
    pages.push({ label: title, path });
    sections.push(...headings.map((text) => ({ label: `${text} · ${title}`, path: `${path}#${anchorOf(text)}` })));
  }
  const rank = ({ path }: Entry) => Number(FOR_CONTRIBUTORS.test(path));
  return [...pages, ...sections].sort((a, b) => rank(a) - rank(b));
}

/** The settings in the text of `settings.md`. */
export function settingsOf(markdown: string): Entry[] {
  const names = markdown.split('\n').flatMap((line) => settingOf(line) ?? []);
  return names.map((name) => ({ label: name, path: `/manual/reference/settings#${settingAnchor(name)}` }));
}

// The HTTP API client.
export type { Params } from '#lib/nav.ts';
export { absoluteUrl, api, request, type Options } from './client';
export { download, saveFile } from './download';
export { ApiError, isAbort, toApiError } from './error';
export { readLines } from './stream';

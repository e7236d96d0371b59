/**
 * The review of Node: what a guest gets for each export of each built-in module, and for each global. Any other name is
 * refused. Numbers and strings with names in capitals are constants, and are not listed.
 *
 * Before a name becomes pure, read its source for real time, real randomness, real I/O, and state that outlives a call.
 * Also read what it returns: the methods of a class belong to the review of its name.
 */

/** Each field holds names, separated by white space. */
export interface Review {
  /** Node's own. It only computes, or waits and communicates through what is patched. */
  readonly pure?: string;
  /** Node's own, patched in place to know whose code is running: see ../patches. */
  readonly patched?: string;
  /** Each guest has its own. */
  readonly imitated?: string;
  /** It can be imported, tested for and extended. A call of it, or of one of its members, is refused. */
  readonly refused?: string;
}

/** The release that was reviewed. */
export const REVIEWED_NODE = "v26.15.1";

const ASSERT: Review = {
  pure: `AssertionError doesNotMatch doesNotReject doesNotThrow equal fail ifError match notEqual notStrictEqual ok
    rejects strict strictEqual throws`,
  imitated: "deepEqual deepStrictEqual notDeepEqual notDeepStrictEqual partialDeepStrictEqual",
  refused: "Assert",
};
const DNS = `Resolver getServers lookup lookupService resolve resolve4 resolve6 resolveAny resolveCaa resolveCname
  resolveMx resolveNaptr resolveNs resolvePtr resolveSoa resolveSrv resolveTlsa resolveTxt reverse setServers`;
const RESULT_ORDER = "getDefaultResultOrder setDefaultResultOrder";
const FILES = `access appendFile chmod chown copyFile cp glob lchown link lstat lutimes mkdir mkdtemp open opendir
  readFile readdir readlink realpath rename rm rmdir stat statfs symlink truncate unlink utimes writeFile`;
const DESCRIPTORS =
  "close exists fchmod fchown fdatasync fstat fsync ftruncate futimes read readv write writev";
const INSPECTOR: Review = {
  imitated: "Session close url",
  refused: "DOMStorage Network NetworkResources console open waitForDebugger",
};
const PATHS = `_makeLong basename delimiter dirname extname format isAbsolute join matchesGlob normalize posix sep
  toNamespacedPath win32`;
const PATH: Review = { imitated: `${PATHS} parse relative resolve` };
const PERFORMANCE = `Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserver
  PerformanceObserverEntryList performance`;
const UTIL: Review = {
  pure: `MIMEParams MIMEType TextDecoder TextEncoder _errnoException _exceptionWithHostPort _extend aborted callbackify
    convertProcessSignalToExitCode debounce debug debuglog diff format formatWithOptions getCallSites inherits inspect
    isArray markPromiseAsHandled parseEnv promisify stripVTControlCharacters throttle toUSVString
    transferableAbortController transferableAbortSignal types`,
  patched: "getSystemErrorMap getSystemErrorMessage getSystemErrorName",
  imitated: "deprecate isDeepStrictEqual isPartialDeepStrictEqual parseArgs styleText",
  refused: "setTraceSigInt",
};
const WEB_STREAMS = `ByteLengthQueuingStrategy CompressionStream CountQueuingStrategy DecompressionStream
  ReadableByteStreamController ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest
  ReadableStreamDefaultController ReadableStreamDefaultReader TextDecoderStream TextEncoderStream TransformStream
  TransformStreamDefaultController WritableStream WritableStreamDefaultController WritableStreamDefaultWriter`;
const TIMERS = "clearImmediate clearInterval clearTimeout setImmediate setInterval setTimeout";

function withSync(names: string): string {
  return names.replace(/\w+/g, "$& $&Sync");
}

/** By the name of the module, without "node:". The globals are under "globalThis". */
export const REVIEWS: { readonly [module: string]: Review } = {
  globalThis: {
    // A Buffer has to be a Uint8Array, so the classes for binary data are Node's too.
    pure: `AbortController ArrayBuffer BigInt64Array BigUint64Array Blob CryptoKey CustomEvent DOMException DataView
      EventTarget Float16Array Float32Array Float64Array Int16Array Int32Array Int8Array PerformanceResourceTiming
      QuotaExceededError SharedArrayBuffer Storage TextDecoder TextEncoder URLPattern URLSearchParams Uint16Array
      Uint32Array Uint8Array Uint8ClampedArray atob btoa queueMicrotask ${WEB_STREAMS}`,
    patched: `AbortSignal Buffer CloseEvent Crypto ErrorEvent Event FormData Headers MessageEvent Request Response
      SubtleCrypto URL WebAssembly WebSocket crypto fetch ${TIMERS}`,
    imitated: `AggregateError Array AsyncDisposableStack Atomics BigInt Boolean Date DisposableStack Error EvalError
      FinalizationRegistry Function Infinity Intl Iterator JSON Map Math NaN Number Object Promise Proxy RangeError
      ReferenceError Reflect RegExp Set String SuppressedError Symbol SyntaxError Temporal TypeError URIError WeakMap
      WeakRef WeakSet decodeURI decodeURIComponent encodeURI encodeURIComponent escape eval globalThis isFinite isNaN
      parseFloat parseInt undefined unescape
      BroadcastChannel File MessageChannel MessagePort Navigator console global localStorage navigator process
      sessionStorage structuredClone ${PERFORMANCE}`,
  },
  _http_agent: { pure: "Agent hasPendingRead", imitated: "globalAgent" },
  _http_client: { pure: "ClientRequest" },
  _http_common: {
    pure: `_checkInvalidHeaderChar _checkIsHttpToken calculateLenientFlags chunkExpression continueExpression freeParser
      isLenient kIncomingMessage kSkipPendingData methods parsers prepareError`,
    patched: "HTTPParser",
  },
  _http_incoming: {
    pure: "asciiEqualIgnoreCase getRawHeader kDetachAbortSignal kHeadersCount readStart readStop",
    patched: "IncomingMessage",
  },
  _http_outgoing: {
    pure: `isValidHeaderName isValidHeaderValue kHighWaterMark kUniqueHeaders parseUniqueHeadersOption
      validateHeaderName validateHeaderValue`,
    patched: "OutgoingMessage",
  },
  _http_server: {
    pure: `STATUS_CODES Server ServerResponse _connectionListener httpServerPreClose kConnectionsCheckingInterval
      kServerResponse setupConnectionsTracking storeHTTPOptions`,
  },
  _tls_common: { refused: "SecureContext createSecureContext translatePeerCertificate" },
  _tls_wrap: { refused: "Server TLSSocket connect createServer" },
  assert: ASSERT,
  "assert/strict": ASSERT,
  async_hooks: {
    pure: "AsyncResource asyncWrapProviders executionAsyncId executionAsyncResource triggerAsyncId",
    patched: "AsyncLocalStorage",
    imitated: "createHook",
  },
  buffer: {
    pure: "Blob INSPECT_MAX_BYTES atob btoa constants isAscii isLatin1 isUtf8 kMaxLength kStringMaxLength transcode",
    patched: "Buffer",
    imitated: "File",
    refused: "resolveObjectURL",
  },
  child_process: { imitated: `ChildProcess _forkChild fork ${withSync("exec execFile spawn")}` },
  cluster: {
    imitated: `Worker _events _eventsCount _maxListeners disconnect fork isMaster isPrimary isWorker schedulingPolicy
      settings setupMaster setupPrimary workers`,
  },
  console: {
    // All but the class speak only to a debugger.
    pure: "Console createTask profile profileEnd timeStamp",
    imitated: `_ignoreErrors _stderr _stderrErrorHandler _stdout _stdoutErrorHandler _times assert clear count
      countReset debug dir dirxml error group groupCollapsed groupEnd info log table time timeEnd timeLog trace warn`,
    refused: "context",
  },
  constants: { imitated: "defaultCipherList defaultCoreCipherList" },
  crypto: {
    pure: `Certificate Cipheriv Decipheriv Hash Hmac KeyObject Verify X509Certificate argon2Sync checkPrimeSync
      constants createCipheriv createDecipheriv createHash createHmac createMac createPrivateKey createPublicKey
      createSecretKey createVerify fips getCipherInfo getCiphers getCurves getFips getHashes getMacs hash hkdfSync
      parsePKCS12 pbkdf2Sync privateDecrypt privateEncrypt publicDecrypt scryptSync secureHeapUsed timingSafeEqual`,
    patched: `DiffieHellman DiffieHellmanGroup ECDH Sign argon2 checkPrime createDiffieHellman createDiffieHellmanGroup
      createECDH createSign decapsulate diffieHellman getDiffieHellman hkdf pbkdf2 pseudoRandomBytes publicEncrypt
      randomBytes randomInt randomUUID randomUUIDv7 scrypt sign subtle verify webcrypto
      ${withSync("generateKey generateKeyPair randomFill")}`,
    imitated: "getRandomValues prng rng",
    refused: "encapsulate generatePrime generatePrimeSync setEngine setFips",
  },
  dgram: { patched: "Socket createSocket" },
  diagnostics_channel: {
    patched:
      "BoundedChannel Channel boundedChannel channel hasSubscribers subscribe tracingChannel unsubscribe",
  },
  dns: { patched: `${DNS} promises`, imitated: RESULT_ORDER },
  "dns/promises": { patched: DNS, imitated: RESULT_ORDER },
  domain: { imitated: "Domain active create createDomain", refused: "_stack" },
  events: {
    pure: `EventEmitter EventEmitterAsyncResource addAbortListener captureRejectionSymbol captureRejections
      defaultMaxListeners errorMonitor getEventListeners getMaxListeners init kMaxEventTargetListeners
      kMaxEventTargetListenersWarned listenerCount on once setMaxListeners usingDomains`,
  },
  ffi: {
    refused: `DynamicLibrary dlclose dlopen dlsym exportArrayBuffer exportArrayBufferView exportBuffer exportString
      getCurrentEventLoop getFloat32 getFloat64 getInt16 getInt32 getInt64 getInt8 getRawPointer getUint16 getUint32
      getUint64 getUint8 setFloat32 setFloat64 setInt16 setInt32 setInt64 setInt8 setUint16 setUint32 setUint64
      setUint8 suffix toArrayBuffer toBuffer toString types`,
  },
  fs: {
    pure: "Dirent Stats _toUnixTimestamp",
    imitated: `Dir FileReadStream FileWriteStream ReadStream Utf8Stream WriteStream constants createReadStream
      createWriteStream mkdtempDisposableSync promises unwatchFile watch watchFile
      ${withSync(`${FILES} ${DESCRIPTORS} lchmod`)}`,
    refused: withSync("mkstemp openAsBlob"),
  },
  "fs/promises": { imitated: `${FILES} constants mkdtempDisposable watch`, refused: "lchmod mkstemp" },
  http: {
    pure: `Agent ClientRequest METHODS STATUS_CODES Server ServerResponse _connectionListener createServer get
      isValidHeaderName isValidHeaderValue request setMaxIdleHTTPParsers validateHeaderName validateHeaderValue
      websocketMask websocketUnmask`,
    patched: "IncomingMessage OutgoingMessage maxHeaderSize",
    imitated: "CloseEvent MessageEvent WebSocket globalAgent",
    refused: "setGlobalProxyFromEnv",
  },
  http2: {
    pure: `Http2ServerRequest Http2ServerResponse constants getDefaultSettings getPackedSettings getUnpackedSettings
      sensitiveHeaders`,
    patched: "connect createSecureServer createServer performServerHandshake",
  },
  https: { pure: "Agent Server createServer get request", patched: "globalAgent" },
  inspector: INSPECTOR,
  "inspector/promises": INSPECTOR,
  module: {
    pure: "SourceMap builtinModules constants findPackageJSON isBuiltin stripTypeScriptTypes",
    imitated: `Module _cache _extensions _findPath _initPaths _load _nodeModulePaths _pathCache _preloadModules
      _resolveFilename _resolveLookupPaths createRequire enableCompileCache findSourceMap flushCompileCache
      getCompileCacheDir globalPaths register runMain setSourceMapsSupport syncBuiltinESMExports wrap wrapper`,
    refused: "_readPackage _stat getSourceMapsSupport registerHooks",
  },
  net: {
    pure: "BlockList SocketAddress _normalizeArgs isIP isIPv4 isIPv6",
    patched: "Server Socket Stream connect createConnection createServer",
    imitated: `getDefaultAutoSelectFamily getDefaultAutoSelectFamilyAttemptTimeout setDefaultAutoSelectFamily
      setDefaultAutoSelectFamilyAttemptTimeout`,
    refused: "BoundSocket _TransferredBoundSocket _createServerHandle",
  },
  os: {
    pure: "arch endianness",
    imitated: `availableParallelism constants cpus devNull freemem getPriority homedir hostname loadavg machine
      networkInterfaces platform release setPriority tmpdir totalmem type uptime userInfo version`,
  },
  path: PATH,
  "path/posix": PATH,
  "path/win32": { pure: `${PATHS} parse relative resolve` },
  perf_hooks: {
    pure: "PerformanceResourceTiming constants",
    patched: "createHistogram importHistogram",
    imitated: `${PERFORMANCE} eventLoopUtilization monitorEventLoopDelay timerify`,
    refused: "createSlidingWindowHistogram",
  },
  process: {
    pure: "allowedNodeEnvironmentFlags arch config debugPort features ref release unref version versions",
    patched: "hrtime uptime",
    imitated: `_events _eventsCount _exiting _getActiveHandles _getActiveRequests _maxListeners _preload_modules
      _rawDebug abort argv argv0 availableMemory binding chdir constrainedMemory cpuUsage cwd dlopen domain emitWarning
      env execArgv execPath exit exitCode getActiveResourcesInfo getBuiltinModule getegid geteuid getgid getgroups
      getuid hasUncaughtExceptionCaptureCallback initgroups kill loadEnvFile memoryUsage moduleLoadList nextTick
      openStdin pid platform ppid reallyExit report resourceUsage setSourceMapsEnabled
      setUncaughtExceptionCaptureCallback setegid seteuid setgid setgroups setuid sourceMapsEnabled stderr stdin stdout
      threadCpuUsage title umask`,
    refused: `_debugEnd _debugProcess _fatalException _kill _linkedBinding _startProfilerIdleNotifier
      _stopProfilerIdleNotifier _tickCallback addUncaughtExceptionCaptureCallback execve finalization`,
  },
  punycode: { pure: "decode encode toASCII toUnicode ucs2 version" },
  querystring: { pure: "decode encode escape parse stringify unescape unescapeBuffer" },
  readline: {
    pure: "Interface clearLine clearScreenDown createInterface cursorTo emitKeypressEvents moveCursor promises",
  },
  "readline/promises": { pure: "Interface Readline createInterface" },
  repl: {
    refused: `REPLServer REPL_MODE_SLOPPY REPL_MODE_STRICT Recoverable _builtinLibs builtinModules isValidSyntax start
      writer`,
  },
  sea: { pure: "getAsset getAssetAsBlob getAssetKeys getRawAsset isSea" },
  sqlite: { refused: "Database DatabaseSync Session Statement StatementSync backup constants" },
  stream: {
    pure: `Duplex PassThrough Readable Stream Transform Writable _isArrayBufferView _isUint8Array _uint8ArrayToBuffer
      addAbortSignal compose destroy duplexPair finished getDefaultHighWaterMark isDestroyed isDisturbed isErrored
      isReadable isWritable pipeline promises`,
    refused: "setDefaultHighWaterMark",
  },
  "stream/consumers": { pure: "arrayBuffer blob buffer bytes json text" },
  "stream/promises": { pure: "finished pipeline" },
  "stream/web": { pure: `${WEB_STREAMS} ReadableStreamTee` },
  string_decoder: { pure: "StringDecoder" },
  sys: UTIL,
  test: {
    refused: `after afterEach assert before beforeEach describe expectFailure getTestContext it mock only run skip
      snapshot suite test todo`,
  },
  "test/reporters": { refused: "dot junit lcov spec tap" },
  timers: { patched: `${TIMERS} promises` },
  "timers/promises": { patched: "scheduler setImmediate setInterval setTimeout" },
  tls: {
    pure: "checkServerIdentity convertALPNProtocols getCertificateCompressionAlgorithms getCiphers rootCertificates",
    patched: `SecureContext Server TLSSocket connect createSecureContext createServer getCACertificates
      setDefaultCACertificates`,
  },
  trace_events: { refused: "createTracing getEnabledCategories" },
  tty: { imitated: "isatty", refused: "ReadStream WriteStream" },
  url: {
    pure: `URLPattern URLSearchParams Url domainToASCII domainToUnicode fileURLToPathBuffer format parse resolve
      resolveObject urlToHttpOptions`,
    patched: "URL",
    imitated: "fileURLToPath pathToFileURL",
  },
  util: UTIL,
  "util/types": {
    pure: `isAnyArrayBuffer isArgumentsObject isArrayBuffer isArrayBufferView isAsyncFunction isBigInt64Array
      isBigIntObject isBigUint64Array isBooleanObject isBoxedPrimitive isCryptoKey isDataView isDate isExternal
      isFloat16Array isFloat32Array isFloat64Array isGeneratorFunction isGeneratorObject isInt16Array isInt32Array
      isInt8Array isKeyObject isMap isMapIterator isModuleNamespaceObject isNativeError isNumberObject isPromise isProxy
      isRegExp isSet isSetIterator isSharedArrayBuffer isStringObject isSymbolObject isTypedArray isUint16Array
      isUint32Array isUint8Array isUint8ClampedArray isWeakMap isWeakSet`,
  },
  v8: {
    pure: `DefaultDeserializer DefaultSerializer Deserializer Serializer cachedDataVersionTag
      isStringOneByteRepresentation serialize startupSnapshot`,
    imitated: "deserialize getHeapSpaceStatistics getHeapStatistics setFlagsFromString",
    refused: `GCProfiler getCppHeapStatistics getHeapCodeStatistics getHeapSnapshot promiseHooks queryObjects
      setHeapProfileNearHeapLimit setHeapSnapshotNearHeapLimit startCpuProfile startHeapProfile stopCoverage
      takeCoverage writeHeapSnapshot`,
  },
  vm: {
    pure: "constants isContext runInContext",
    imitated: "Script compileFunction createContext createScript runInNewContext runInThisContext",
    refused: "measureMemory",
  },
  wasi: { refused: "WASI" },
  worker_threads: {
    pure: "SHARE_ENV isInternalThread isMarkedAsUntransferable markAsUncloneable markAsUntransferable",
    imitated: `BroadcastChannel MessageChannel MessagePort Worker getEnvironmentData isMainThread locks parentPort
      receiveMessageOnPort resourceLimits setEnvironmentData threadId threadName workerData`,
    refused: "moveMessagePortToContext postMessageToThread",
  },
  zlib: {
    pure: "codes constants crc32 crc32c getMaxZipContentSize",
    patched: `BrotliCompress BrotliDecompress Deflate DeflateRaw Gunzip Gzip Inflate InflateRaw Unzip ZstdCompress
      ZstdDecompress createBrotliCompress createBrotliDecompress createDeflate createDeflateRaw createGunzip createGzip
      createInflate createInflateRaw createUnzip createZstdCompress createZstdDecompress
      ${withSync("brotliCompress brotliDecompress deflate deflateRaw gunzip gzip inflate inflateRaw unzip")}
      ${withSync("zstdCompress zstdDecompress")}`,
    // An entry gets the real date, and some open real files.
    refused: "ZipBuffer ZipEntry ZipFile createZipArchive createZipArchiveSync setMaxZipContentSize zipFiles",
  },
};

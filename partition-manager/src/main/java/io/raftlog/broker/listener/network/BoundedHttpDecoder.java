package io.raftlog.broker.listener.network;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;

/**
 * Limits the number of headers, because each takes a hundred bytes of heap. Netty itself limits only the total size of
 * the headers, into which thousands of them fit.
 */
public final class BoundedHttpDecoder extends HttpRequestDecoder {
    private static final int MAX_HEADERS = 100;

    private static final HttpHeadersFactory HEADERS = new HttpHeadersFactory() {
        @Override
        public HttpHeaders newHeaders() {
            return new DefaultHttpHeaders() {
                @Override
                public HttpHeaders add(CharSequence name, Object value) {
                    if (size() >= MAX_HEADERS) {
                        throw new TooLongHttpHeaderException("more than " + MAX_HEADERS + " headers");
                    }
                    return super.add(name, value);
                }
            };
        }

        @Override
        public HttpHeaders newEmptyHeaders() {
            return newHeaders();
        }
    };

    public BoundedHttpDecoder(int maxLineBytes, int maxHeaderBytes) {
        super(new HttpDecoderConfig()
                .setMaxInitialLineLength(maxLineBytes)
                .setMaxHeaderSize(maxHeaderBytes)
                .setHeadersFactory(HEADERS)
                .setTrailersFactory(HEADERS));
    }
}

package io.raftlog.tools.console.web;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request that has arrived in full, and the way to send its response.
 *
 * <p>Confined to the thread that serves the request.
 */
final class HttpCall {
    private final Channel channel;
    private final InetAddress remoteAddress;
    private final int localPort;
    private final HttpRequest request;
    private final URI uri;
    private final byte[] body;
    private final HttpResponse response = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);

    HttpCall(Channel channel, InetAddress remoteAddress, HttpRequest request, byte[] body) throws URISyntaxException {
        this.channel = channel;
        this.remoteAddress = remoteAddress;
        this.localPort = ((InetSocketAddress) channel.parent().localAddress()).getPort();
        this.request = request;
        this.uri = new URI(request.uri());
        this.body = body;
        HttpUtil.setKeepAlive(response, keepsAlive());
    }

    String method() {
        return request.method().name();
    }

    URI uri() {
        return uri;
    }

    @Nullable
    String header(String name) {
        return request.headers().get(name);
    }

    /** A larger body is cut off one byte after {@link WebServer#MAX_BODY_BYTES}. */
    byte[] body() {
        return body;
    }

    InetAddress remoteAddress() {
        return remoteAddress;
    }

    /** The address that the last proxy has added to {@code X-Forwarded-For}, or else its own. Clients can forge the others. */
    InetAddress forwardedFor() {
        String hops = String.join(",", request.headers().getAll("X-Forwarded-For"));
        String last = hops.substring(hops.lastIndexOf(',') + 1).strip();
        return Objects.requireNonNullElse(NetUtil.createInetAddressFromIpAddressString(last), remoteAddress);
    }

    int localPort() {
        return localPort;
    }

    boolean keepsAlive() {
        return isHttp11() && HttpUtil.isKeepAlive(request);
    }

    private boolean isHttp11() {
        return request.protocolVersion().equals(HttpVersion.HTTP_1_1);
    }

    void setHeader(String name, String value) {
        response.headers().set(name, value);
    }

    void addHeader(String name, String value) {
        response.headers().add(name, value);
    }

    /** Sends a whole response, without waiting for the client. */
    void send(int status, byte[] content) {
        HttpUtil.setContentLength(response, content.length);
        channel.write(response.setStatus(HttpResponseStatus.valueOf(status)));
        if (!method().equals("HEAD")) {
            channel.write(new DefaultHttpContent(Unpooled.wrappedBuffer(content)));
        }
    }

    /** Begins a response of unknown length. Each write waits for the client, and fails if its thread is interrupted. */
    OutputStream stream() {
        HttpUtil.setTransferEncodingChunked(response, isHttp11());
        channel.write(response);
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value});
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                ChannelFuture sent =
                        channel.writeAndFlush(new DefaultHttpContent(Unpooled.copiedBuffer(bytes, offset, length)));
                try {
                    if (!sent.await().isSuccess()) {
                        throw new IOException(sent.cause());
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new IOException("the response was aborted", e);
                }
            }
        };
    }

    /** Ends the response. The future completes when all of it is sent. */
    ChannelFuture finish() {
        return channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
    }
}
